import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;

/**
 * Runs a command from each line of stdin with Kafka's Admin. Prints "done" with the result, or with the name of the exception.
 *
 * <p>Arguments: BROKERS
 */
class Administrator {
    static Admin admin;

    public static void main(String[] arguments) throws Exception {
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", arguments[0]));
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = input.readLine()) != null; ) {
            try {
                System.out.println("done " + run(line.split(" ")));
            } catch (ExecutionException error) {
                error.printStackTrace();
                System.out.println("done " + error.getCause().getClass().getSimpleName());
            }
        }
    }

    static Object run(String[] words) throws ExecutionException, InterruptedException {
        return switch (words[0]) {
            case "spread" -> spread(Arrays.stream(words).skip(1).map(Integer::valueOf).toList());
            case "describe" -> describe(words[1]);
            case "configs" -> configs(ConfigResource.Type.valueOf(words[1]), words[2], 3_000).entries().size();
            case "delete-records" -> deleteFirstRecord(new TopicPartition(words[1], 0));
            case "offsets" -> topicsWithOffsets(words[1]);
            default -> throw new IllegalArgumentException(words[0]);
        };
    }

    /** Makes the brokers lead the partitions of each topic in turn, and waits until three replicas of each are in sync. */
    static String spread(List<Integer> brokers) throws ExecutionException, InterruptedException {
        var topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        while (true) {
            Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
            for (var topic : admin.describeTopics(topics).allTopicNames().get().values()) {
                for (var partition : topic.partitions()) {
                    int index = partition.partition();
                    var wanted = IntStream.range(index, index + 3).mapToObj(n -> brokers.get(n % brokers.size())).toList();
                    var inSync = Set.copyOf(partition.isr().stream().map(Node::id).toList());
                    var leader = partition.leader();
                    if (!inSync.equals(Set.copyOf(wanted)) || leader == null || leader.id() != wanted.get(0)) {
                        moves.put(new TopicPartition(topic.name(), index), Optional.of(new NewPartitionReassignment(wanted)));
                    }
                }
            }
            if (moves.isEmpty()) {
                return "spread";
            }
            admin.alterPartitionReassignments(moves).all().get();
            admin.electLeaders(ElectionType.PREFERRED, moves.keySet()).partitions().get();
            Thread.sleep(500);
        }
    }

    /** Makes the calls of {@code kafka-topics --describe}. */
    static String describe(String topic) throws ExecutionException, InterruptedException {
        admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
        var partitions = admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions();
        var policy = configs(ConfigResource.Type.TOPIC, topic, 30_000).get("cleanup.policy").value();
        admin.describeCluster().nodes().get();
        try {
            admin.listPartitionReassignments(Set.of(new TopicPartition(topic, 0))).reassignments().get();
        } catch (ExecutionException error) {
            // The tool ignores these two errors.
            var cause = error.getCause();
            if (!(cause instanceof UnsupportedVersionException || cause instanceof ClusterAuthorizationException)) {
                throw error;
            }
        }
        return partitions.size() + " partitions, cleanup.policy=" + policy;
    }

    static Config configs(ConfigResource.Type type, String name, int timeoutMs) throws ExecutionException, InterruptedException {
        var resource = new ConfigResource(type, name);
        var options = new DescribeConfigsOptions().timeoutMs(timeoutMs);
        return admin.describeConfigs(List.of(resource), options).values().get(resource).get();
    }

    /** Returns the names of the topics for which a group has committed offsets. */
    static String topicsWithOffsets(String group) throws ExecutionException, InterruptedException {
        var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        return String.join(" ", offsets.keySet().stream().map(TopicPartition::topic).toList());
    }

    /** Returns the partition's new first offset. */
    static long deleteFirstRecord(TopicPartition partition) throws ExecutionException, InterruptedException {
        var result = admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)));
        return result.lowWatermarks().get(partition).get().lowWatermark();
    }
}
