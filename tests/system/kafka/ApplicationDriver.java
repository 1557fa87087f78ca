// One JVM for all that a test of a move needs: a KafkaDriver for each cluster, an application of Kafka Streams, and a worker of Kafka Connect.
// Each command names its cluster. Applications in tests/system/kafka/applications.py wraps each command in a method.

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.distributed.DistributedHerder;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorInfo;
import org.apache.kafka.connect.util.FutureCallback;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;

public class ApplicationDriver {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  private final Map<String, KafkaDriver> drivers = new HashMap<>();
  private KafkaStreams streams;
  private Connect<DistributedHerder> worker;

  public static void main(String[] args) throws Exception {
    KafkaDriver.serve(new ApplicationDriver()::run);
  }

  private Object run(JsonNode c) throws Exception {
    String cluster = c.get("cluster").asText();
    KafkaDriver driver = drivers.computeIfAbsent(cluster, KafkaDriver::new);
    Map<String, String> settings = KafkaDriver.strings(c.get("settings"));
    return switch (c.get("do").asText()) {
      case "start_streams" -> startStreams(cluster, settings);
      case "stop_streams" -> streams == null || streams.close(CloseOptions.timeout(c.get("wait").asBoolean() ? LIMIT : Duration.ZERO));
      case "start_worker" -> startWorker(cluster, settings);
      case "create_connector" -> createConnector(settings);
      case "stop_worker" -> stopWorker();
      case "read_from" -> readFrom(cluster, c.get("topic").asText(), c.get("offsets"), c.get("records").asInt());
      case "read_shared" -> readShared(cluster, c.get("topic").asText(), c.get("group").asText());
      case "groups" -> groups(driver.admin);
      case "commits" -> commits(driver.admin, c.get("group").asText());
      case "delete_groups" -> deleteGroups(driver.admin);
      default -> driver.run(c);
    };
  }

  // Counts the records of "orders" by key, through a repartition topic and a store. Each gives one record "COUNT VALUE" in "totals".
  private Object startStreams(String cluster, Map<String, String> settings) {
    StreamsBuilder builder = new StreamsBuilder();
    builder.<String, String>stream("orders")
        .groupBy((key, order) -> key, Grouped.as("by-key"))
        .aggregate(() -> "0", (key, order, before) -> (Long.parseLong(before.split(" ")[0]) + 1) + " " + order, Materialized.as("counts"))
        .toStream()
        .to("totals");
    Properties properties = new Properties();
    properties.putAll(settings);
    properties.putAll(Map.of("bootstrap.servers", cluster, "default.key.serde", Serdes.StringSerde.class,
        "default.value.serde", Serdes.StringSerde.class));
    streams = new KafkaStreams(builder.build(), properties);
    streams.start();
    return null;
  }

  private Object startWorker(String cluster, Map<String, String> settings) {
    settings.put("bootstrap.servers", cluster);
    worker = new ConnectDistributed().startConnect(settings);
    return null;
  }

  private Object createConnector(Map<String, String> settings) throws Exception {
    var created = new FutureCallback<Herder.Created<ConnectorInfo>>();
    worker.herder().putConnectorConfig(settings.get("name"), settings, false, created);
    created.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
    return null;
  }

  private Object stopWorker() {
    if (worker != null) worker.stop();
    worker = null;
    return null;
  }

  // A consumer without a group. Returns the values of this many committed records, and the offsets at which it would go on.
  private static Object readFrom(String cluster, String topic, JsonNode offsets, int records) {
    Map<String, Object> settings = Map.of("bootstrap.servers", cluster, "isolation.level", "read_committed", "auto.offset.reset", "none",
        "max.poll.records", "1", "fetch.max.wait.ms", "20");
    Map<TopicPartition, Long> starts = new HashMap<>();
    offsets.properties().forEach(each -> starts.put(new TopicPartition(topic, Integer.parseInt(each.getKey())), each.getValue().asLong()));
    List<String> values = new ArrayList<>();
    Map<Integer, Long> next = new TreeMap<>();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(starts.keySet());
      starts.forEach(consumer::seek);
      for (long deadline = System.nanoTime() + LIMIT.toNanos(); values.size() < records;) {
        if (System.nanoTime() > deadline) throw new IllegalStateException("read " + values.size() + " of " + records + " records");
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) values.add(record.value());
      }
      for (TopicPartition partition : starts.keySet()) next.put(partition.partition(), consumer.position(partition));
    }
    return Map.of("values", values, "offsets", next);
  }

  // A member of a share group that acknowledges its first records and leaves.
  private static Object readShared(String cluster, String topic, String group) {
    Map<String, Object> settings = Map.of("bootstrap.servers", cluster, "group.id", group, "fetch.max.wait.ms", "20");
    try (var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      for (long deadline = System.nanoTime() + LIMIT.toNanos(); consumer.poll(Duration.ofMillis(100)).isEmpty();) {
        if (System.nanoTime() > deadline) throw new IllegalStateException("share group " + group + " got no record");
      }
      consumer.commitSync();
    }
    return null;
  }

  // The type of each group.
  private static Object groups(Admin admin) throws Exception {
    Map<String, String> types = new TreeMap<>();
    for (GroupListing group : admin.listGroups().all().get()) types.put(group.groupId(), group.type().orElse(GroupType.CLASSIC).toString());
    return types;
  }

  // {"TOPIC-PARTITION": [offset, metadata]}
  private static Object commits(Admin admin, String group) throws Exception {
    Map<String, Object> commits = new TreeMap<>();
    admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get()
        .forEach((partition, committed) -> commits.put(partition.toString(), List.of(committed.offset(), committed.metadata())));
    return commits;
  }

  // An instance of Kafka Streams stays in its classic group after it has stopped, until its session expires.
  private static Object deleteGroups(Admin admin) throws Exception {
    for (GroupListing group : admin.listGroups().all().get()) {
      List<String> id = List.of(group.groupId());
      if (group.protocol().equals("consumer") && !admin.describeConsumerGroups(id).all().get().get(group.groupId()).members().isEmpty()) {
        admin.removeMembersFromConsumerGroup(group.groupId(), new RemoveMembersFromConsumerGroupOptions()).all().get();
      }
      admin.deleteConsumerGroups(id).all().get();
    }
    return null;
  }
}
