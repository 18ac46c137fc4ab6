import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Prints the cluster id, and sends an AlterConfigs request for each STEP with Kafka's own admin client.
 * After each, prints the result and the settings of broker 1, with the defaults in parentheses.
 *
 * <p>Arguments: BROKER STEP..., where a step is "set|validate BROKER|TOPIC NAME=VALUE...".
 */
class Configure {
    @SuppressWarnings("deprecation")
    public static void main(String[] arguments) throws Exception {
        var device = new ConfigResource(ConfigResource.Type.BROKER, "1");
        try (var admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
            System.out.println(admin.describeCluster().clusterId().get());
            for (String step : List.of(arguments).subList(1, arguments.length)) {
                String[] words = step.split(" ");
                var options = new AlterConfigsOptions().validateOnly(words[0].equals("validate"));
                var resource = new ConfigResource(ConfigResource.Type.valueOf(words[1]), "1");
                var pairs = Arrays.stream(words).skip(2).map(word -> word.split("="));
                var config = new Config(pairs.map(pair -> new ConfigEntry(pair[0], pair[1])).toList());
                String result = "ok";
                try {
                    admin.alterConfigs(Map.of(resource, config), options).all().get();
                } catch (ExecutionException refusal) {
                    result = refusal.getCause().getMessage();
                }
                var entries = admin.describeConfigs(List.of(device)).all().get().get(device).entries();
                var settings = entries.stream().map(it -> it.name() + (it.isDefault() ? "=(%s)" : "=%s").formatted(it.value()));
                System.out.println(result + ": " + String.join(" ", settings.sorted().toList()));
            }
        }
    }
}
