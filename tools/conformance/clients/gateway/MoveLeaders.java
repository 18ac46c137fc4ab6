import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;

/**
 * Creates the topic "secret", and then moves the leader of each partition to its next replica again and again.
 *
 * <p>Arguments: BROKERS
 */
class MoveLeaders {
    public static void main(String[] arguments) throws Exception {
        try (var admin = Admin.create(Map.<String, Object>of("bootstrap.servers", arguments[0]))) {
            admin.createTopics(List.of(new NewTopic("secret", Optional.of(4), Optional.empty()))).all().get();
            System.out.println("secret exists");
            for (int round = 0; ; round++) {
                try {
                    move(admin);
                } catch (ExecutionException error) {
                    // A topic can be so new that a broker does not know it.
                    System.out.println(error);
                }
                // The longer pauses let a record of 1 MB reach its leader on a busy machine before its transaction times out.
                Thread.sleep(1_000L << round % 4);
            }
        }
    }

    static void move(Admin admin) throws ExecutionException, InterruptedException {
        Map<TopicPartition, Optional<NewPartitionReassignment>> moves = new HashMap<>();
        for (var topic : admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get().values()) {
            for (var partition : topic.partitions()) {
                var replicas = new ArrayList<>(partition.replicas().stream().map(Node::id).toList());
                Collections.rotate(replicas, 1);
                var moved = Optional.of(new NewPartitionReassignment(replicas));
                moves.put(new TopicPartition(topic.name(), partition.partition()), moved);
            }
        }
        admin.alterPartitionReassignments(moves).all().get();
        admin.electLeaders(ElectionType.PREFERRED, moves.keySet()).partitions().get();
    }
}
