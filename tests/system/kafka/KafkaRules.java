import java.util.TreeSet;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.config.QuotaConfig;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Prints the settings, metadata records, features and quotas in Kafka's jars, as tests/tools/kraft/kafka_rules.txt has them. */
public class KafkaRules {
  public static void main(String[] arguments) {
    TreeSet<String> rules = new TreeSet<>();
    LogConfig.configKeys().keySet().forEach(name -> rules.add("topic " + name));
    AbstractKafkaConfig.CONFIG_DEF.names().forEach(name -> rules.add("broker " + name));
    QuotaConfig.brokerQuotaConfigs().names().forEach(name -> rules.add("broker " + name));
    QuotaConfig.userAndClientQuotaConfigs().names().forEach(name -> rules.add("quota " + name));
    QuotaConfig.ipConfigs().names().forEach(name -> rules.add("quota " + name));
    for (MetadataRecordType type : MetadataRecordType.values()) rules.add("record " + type.id());
    rules.add("feature " + MetadataVersion.FEATURE_NAME);
    Feature.PRODUCTION_FEATURE_NAMES.forEach(name -> rules.add("feature " + name));
    rules.forEach(System.out::println);
  }
}
