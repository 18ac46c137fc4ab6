import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** Follows the log of a device through all its boots, and fails at the first line that breaks a promise. */
final class Ledger {
    /** The most bytes of stack that the image has used. */
    long stack;
    /** The records that the device knows to be delivered. */
    long delivered;
    /** The records that were consumed again, since their commit was cut short. */
    long repeats;

    private long taken, stored;
    private final Map<Topic.Position, Long> consumed = new HashMap<>();
    // For each partition: the offset after the last confirmed commit, and after the last record of this boot or else 0.
    private final long[] committed = new long[Topic.PARTITIONS], next = new long[Topic.PARTITIONS];

    void read(String line) {
        var words = line.split(" ");
        switch (words[0]) {
            case "started" -> started(Long.parseLong(words[1]));
            case "taken" -> taken = Long.parseLong(words[1]) + 1;
            case "stored" -> stored = Long.parseLong(words[1]) + 1;
            case "delivered" -> delivered = Long.parseLong(words[1]);
            case "consumed" -> consumed(Integer.parseInt(words[1]), Long.parseLong(words[2]), Long.parseLong(words[3]));
            case "committed" -> Arrays.setAll(committed, partition -> Math.max(committed[partition], next[partition]));
            case "stack" -> stack = Math.max(stack, Long.parseLong(words[1]));
            case "status", "stalled" -> {}
            // Such as a failed check of the device, a fault, or the report of a sanitizer.
            default -> throw new AssertionError("unexpected output: " + line);
        }
    }

    /** Checks that the device has consumed all records of the topic, and no others. */
    void checkConsumed(Map<Topic.Position, Long> topic) {
        Trial.require(consumed.size() == topic.size(), "%d of %d records were consumed", consumed.size(), topic.size());
        Trial.require(consumed.equals(topic), "the device has consumed other records than the topic has");
    }

    private void started(long first) {
        Trial.require(first >= stored, "record %d was stored, but the device continues at %d", stored - 1, first);
        Trial.require(first <= taken, "%d records were taken, but the device continues at %d", taken, first);
        taken = stored = first;
        Arrays.fill(next, 0);
    }

    private void consumed(int partition, long offset, long number) {
        var position = new Topic.Position(partition, offset);
        boolean follows = next[partition] > 0
                ? offset == next[partition]
                : offset == 0 || consumed.containsKey(new Topic.Position(partition, offset - 1));
        Trial.require(offset >= committed[partition], "%s is consumed again after its commit", position);
        Trial.require(follows, "%s is consumed out of order, or after a gap", position);
        var before = consumed.put(position, number);
        if (before != null) {
            Trial.require(before == number, "%s was record %d, and is now %d", position, before, number);
            repeats++;
        }
        next[partition] = offset + 1;
    }
}
