// Many small acts on a real cluster in one JVM, since starting a JVM per act would take most of the tests' time.
// Reads one JSON object a line from standard input, answers with one JSON object a line: {"ok": result} or {"error": text}.
// The commands are the cases of run(); Driver in tests/system/kafka/kafka_cluster.py wraps each in a method. Argument: the bootstrap servers.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class KafkaDriver {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Duration CONSUME_LIMIT = Duration.ofMinutes(3);
  private static final Duration METADATA_LIMIT = Duration.ofSeconds(60);
  private static final String FETCH_WAIT_MS = "20";  // a consumer's close() waits for its last fetch

  private final String bootstrap;
  final Admin admin;
  private final Map<String, Load> loads = new HashMap<>();
  private final Map<String, Transactions> transactions = new HashMap<>();
  private final Map<String, Reader> readers = new HashMap<>();

  KafkaDriver(String bootstrap) {
    this.bootstrap = bootstrap;
    this.admin = createAdmin(bootstrap);
  }

  private static Admin createAdmin(String bootstrap) {
    return Admin.create(Map.of("bootstrap.servers", bootstrap, "default.api.timeout.ms", "60000"));
  }

  public static void main(String[] args) throws Exception {
    serve(new KafkaDriver(args[0])::run);
  }

  interface Commands {
    Object run(JsonNode command) throws Exception;
  }

  static void serve(Commands driver) throws Exception {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      ObjectNode answer = JSON.createObjectNode();
      try {
        answer.set("ok", JSON.valueToTree(driver.run(JSON.readTree(line))));
      } catch (ExecutionException e) {
        answer.put("error", e.getCause().toString());
      } catch (Exception e) {
        answer.put("error", e.toString());
      }
      out.println(JSON.writeValueAsString(answer));
    }
    System.exit(0);
  }

  Object run(JsonNode c) throws Exception {
    String topic = c.path("topic").asText();
    return switch (c.get("do").asText()) {
      case "create_topic" -> createTopic(c);
      case "delete_topic" -> deleteTopic(topic);
      case "describe" -> describe(topic);
      case "offsets" -> Map.of("start", offsets(topic, OffsetSpec.earliest()), "end", offsets(topic, OffsetSpec.latest()));
      case "alter_config" -> alterConfig(c);
      case "topics" -> admin.listTopics().names().get();
      case "create_acl" -> admin.createAcls(List.of(new AclBinding(
          new ResourcePattern(ResourceType.valueOf(c.path("kind").asText("TOPIC")), topic, PatternType.valueOf(c.path("pattern").asText("LITERAL"))),
          new AccessControlEntry(c.get("principal").asText(), "*", AclOperation.valueOf(c.get("operation").asText()),
              AclPermissionType.ALLOW)))).all().get();
      case "delete_acls" -> admin.deleteAcls(List.of(new AclBindingFilter(
          new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL).toFilter(),
          new AccessControlEntry(c.get("principal").asText(), "*", AclOperation.READ, AclPermissionType.ALLOW).toFilter()))).all().get().size();
      case "acls" -> admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
          .map(acl -> List.of(acl.pattern().name(), acl.entry().principal(), acl.entry().operation().name())).toList();
      case "delete_records" -> admin.deleteRecords(Map.of(
          new TopicPartition(topic, c.get("partition").asInt()), RecordsToDelete.beforeOffset(c.get("before").asLong()))).all().get();
      case "elect" -> elect(topic, c.get("partition").asInt(), ElectionType.valueOf(c.get("type").asText()));
      case "reassign" -> reassign(topic, c.get("replicas"));
      case "produce" -> produce(c);
      case "consume" -> consume(topic, c.path("isolation").asText("read_uncommitted"), c.path("offsets").asBoolean(true));
      case "read_in_group" -> readInGroup(topic, c.get("group").asText(), c.get("records").asLong());
      case "commit_offset" -> admin.alterConsumerGroupOffsets(c.get("group").asText(), Map.of(
          new TopicPartition(topic, 0), new OffsetAndMetadata(c.get("offset").asLong()))).all().get();
      case "committed_offset" -> {
        OffsetAndMetadata committed = admin.listConsumerGroupOffsets(c.get("group").asText()).partitionsToOffsetAndMetadata().get()
            .get(new TopicPartition(topic, 0));
        yield committed == null ? null : committed.offset();
      }
      case "committed_offsets" -> {
        Map<String, Long> offsets = new TreeMap<>();
        admin.listConsumerGroupOffsets(c.get("group").asText()).partitionsToOffsetAndMetadata().get()
            .forEach((partition, committed) -> offsets.put(partition.toString(), committed.offset()));
        yield offsets;
      }
      case "records_before" -> recordsBefore(topic, c.get("offsets"));
      case "read" -> read(topic, c.path("isolation").asText("read_uncommitted"));
      case "start_load" -> startLoad(c);
      case "stop_load" -> loads.remove(topic).finish();
      case "start_transactions" -> startTransactions(c);
      case "stop_transactions" -> transactions.remove(c.get("id").asText()).finish();
      case "topic_settings" -> topicSettings(topic);
      case "fetched_bytes" -> fetchedBytes(c.get("port").asInt());
      case "start_reader" -> startReader(c);
      case "stop_reader" -> readers.remove(c.get("group").asText()).finish();
      default -> throw new IllegalArgumentException("unknown command " + c);
    };
  }

  private static List<Integer> ints(JsonNode array) {
    List<Integer> result = new ArrayList<>();
    array.forEach(n -> result.add(n.asInt()));
    return result;
  }

  static Map<String, String> strings(JsonNode object) {
    Map<String, String> result = new HashMap<>();
    if (object != null) object.properties().forEach(f -> result.put(f.getKey(), f.getValue().asText()));
    return result;
  }

  // assignment: one list of brokers a partition, its first the preferred leader. If it is empty, the brokers' defaults apply.
  private Object createTopic(JsonNode c) throws Exception {
    Map<Integer, List<Integer>> assignment = new HashMap<>();
    for (JsonNode replicas : c.get("assignment")) assignment.put(assignment.size(), ints(replicas));
    String topic = c.get("topic").asText();
    NewTopic wanted = assignment.isEmpty() ? new NewTopic(topic, Optional.empty(), Optional.empty()) : new NewTopic(topic, assignment);
    admin.createTopics(List.of(wanted.configs(strings(c.get("configs"))))).all().get();
    // Each question may reach another broker, and they learn of a topic one after the other.
    for (int complete = 0; complete < 5; Thread.sleep(20)) {
      complete = describePartitions(topic).stream().allMatch(p -> p.leader() != null) ? complete + 1 : 0;
    }
    return null;
  }

  private Object deleteTopic(String topic) throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    // As for a new topic. A mirror may create it again at once, so the wait has an end.
    long deadline = System.nanoTime() + Duration.ofSeconds(3).toNanos();
    for (int gone = 0; gone < 5 && System.nanoTime() < deadline; Thread.sleep(20)) {
      gone = admin.listTopics().names().get().contains(topic) ? 0 : gone + 1;
    }
    return null;
  }

  private List<TopicPartitionInfo> describePartitions(String topic) throws Exception {
    for (long deadline = System.nanoTime() + METADATA_LIMIT.toNanos();; Thread.sleep(50)) {
      try {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions();
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof UnknownTopicOrPartitionException) || System.nanoTime() > deadline) throw e;
      }
    }
  }

  private Object describe(String topic) throws Exception {
    List<Object> result = new ArrayList<>();
    for (TopicPartitionInfo p : describePartitions(topic)) {
      result.add(Map.of("leader", p.leader() == null ? -1 : p.leader().id(), "replicas", p.replicas().stream().map(n -> n.id()).toList(),
          "isr", p.isr().stream().map(n -> n.id()).toList()));
    }
    return result;
  }

  private List<Long> offsets(String topic, OffsetSpec spec) throws Exception {
    Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
    int partitions = describePartitions(topic).size();
    for (int p = 0; p < partitions; p++) asked.put(new TopicPartition(topic, p), spec);
    var answers = listOffsets(asked);
    List<Long> result = new ArrayList<>();
    for (int p = 0; p < partitions; p++) result.add(answers.get(new TopicPartition(topic, p)).offset());
    return result;
  }

  // An admin client that has once seen a leader waits for it even after it has left the cluster (KAFKA-20673). A new client asks again.
  private Map<TopicPartition, ListOffsetsResultInfo> listOffsets(Map<TopicPartition, OffsetSpec> asked) throws Exception {
    try {
      return admin.listOffsets(asked, new ListOffsetsOptions().timeoutMs(10_000)).all().get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof TimeoutException)) throw e;
      try (Admin fresh = createAdmin(bootstrap)) {
        return fresh.listOffsets(asked).all().get();
      }
    }
  }

  // A setting without a value is taken back.
  private Object alterConfig(JsonNode c) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.valueOf(c.get("type").asText()), c.get("name").asText());
    List<AlterConfigOp> ops = new ArrayList<>();
    c.get("configs").properties().forEach(f -> ops.add(f.getValue().isNull()
        ? new AlterConfigOp(new ConfigEntry(f.getKey(), null), AlterConfigOp.OpType.DELETE)
        : new AlterConfigOp(new ConfigEntry(f.getKey(), f.getValue().asText()), AlterConfigOp.OpType.SET)));
    return admin.incrementalAlterConfigs(Map.of(resource, ops)).all().get();
  }

  private Object elect(String topic, int partition, ElectionType type) throws Exception {
    var result = admin.electLeaders(type, Set.of(new TopicPartition(topic, partition))).partitions().get();
    for (Optional<Throwable> error : result.values()) {
      if (error.isPresent() && !(error.get() instanceof ElectionNotNeededException)) throw new ExecutionException(error.get());
    }
    return null;
  }

  private Object reassign(String topic, JsonNode replicas) throws Exception {
    Map<TopicPartition, Optional<NewPartitionReassignment>> all = new HashMap<>();
    for (JsonNode r : replicas) all.put(new TopicPartition(topic, all.size()), Optional.of(new NewPartitionReassignment(ints(r))));
    return admin.alterPartitionReassignments(all).all().get();
  }

  private KafkaProducer<byte[], byte[]> producer(JsonNode c) {
    Map<String, Object> props = new HashMap<>(strings(c.get("properties")));
    props.put("bootstrap.servers", bootstrap);
    // A leader takes any sequence for the first one of a producer that it does not know. With more requests in flight the second
    // batch gets in where a busy broker is not yet the leader when the first one comes, and that one is refused for ever.
    props.putIfAbsent("max.in.flight.requests.per.connection", "1");
    return new KafkaProducer<>(props, new ByteArraySerializer(), new ByteArraySerializer());
  }

  // Plain when "transactions" is absent; else each of its entries {"records": n, "commit": bool} is one transaction.
  private Object produce(JsonNode c) throws Exception {
    AtomicReference<Exception> failure = new AtomicReference<>();
    Records records = new Records(c, describePartitions(c.get("topic").asText()).size());
    long sequence = c.path("first").asLong(0);
    try (KafkaProducer<byte[], byte[]> producer = producer(c)) {
      if (!c.has("transactions")) {
        for (long end = sequence + c.get("records").asLong(); sequence < end; sequence++) send(producer, records.next(sequence), failure);
        producer.flush();
      } else {
        producer.initTransactions();
        for (JsonNode t : c.get("transactions")) {
          producer.beginTransaction();
          for (long end = sequence + t.get("records").asLong(); sequence < end; sequence++) send(producer, records.next(sequence), failure);
          producer.flush();
          if (t.get("commit").asBoolean()) producer.commitTransaction();
          else producer.abortTransaction();
        }
      }
    }
    if (failure.get() != null) throw failure.get();
    return null;
  }

  private static void send(KafkaProducer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, AtomicReference<Exception> failure) {
    producer.send(record, (metadata, e) -> { if (e != null) failure.compareAndSet(null, e); });
  }

  // One list entry a partition: how many records, and a digest over time, key, value and headers of each, and its offset if wanted.
  private Object consume(String topic, String isolation, boolean offsets) throws Exception {
    Map<Integer, MessageDigest> digests = new TreeMap<>();
    Map<Integer, Long> counts = new TreeMap<>();
    for (int p = 0; p < describePartitions(topic).size(); p++) {
      digests.put(p, MessageDigest.getInstance("SHA-256"));
      counts.put(p, 0L);
    }
    readAll(topic, isolation, r -> {
      digest(digests.get(r.partition()), r, offsets ? r.offset() : 0);
      counts.merge(r.partition(), 1L, Long::sum);
    });
    List<Object> result = new ArrayList<>();
    for (int p : digests.keySet()) result.add(Map.of("records", counts.get(p), "digest", HexFormat.of().formatHex(digests.get(p).digest())));
    return result;
  }

  // How many committed records lie before an offset of each partition.
  private Object recordsBefore(String topic, JsonNode offsets) {
    long[] counts = new long[offsets.size()];
    readAll(topic, "read_committed", r -> {
      if (r.offset() < offsets.get(r.partition()).asLong()) counts[r.partition()]++;
    });
    return counts;
  }

  // Every record as text: [partition, offset, key, value, [header, value, ...]].
  private Object read(String topic, String isolation) throws Exception {
    List<Object> records = new ArrayList<>();
    readAll(topic, isolation, r -> {
      List<Object> headers = new ArrayList<>();
      for (Header h : r.headers()) {
        headers.add(h.key());
        headers.add(text(h.value()));
      }
      List<Object> record = new ArrayList<>(List.of(r.partition(), r.offset()));
      record.add(text(r.key()));
      record.add(text(r.value()));
      record.add(headers);
      records.add(record);
    });
    return records;
  }

  // From the beginning of each partition to the end that it has now.
  private void readAll(String topic, String isolation, Consumer<ConsumerRecord<byte[], byte[]>> use) {
    Map<String, Object> props = Map.of("bootstrap.servers", bootstrap, "isolation.level", isolation, "enable.auto.commit", "false",
        "auto.offset.reset", "earliest", "check.crcs", "true", "max.poll.records", "5000", "fetch.max.wait.ms", FETCH_WAIT_MS);
    try (var consumer = new KafkaConsumer<byte[], byte[]>(props, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      List<TopicPartition> partitions = consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      long deadline = System.nanoTime() + CONSUME_LIMIT.toNanos();
      while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p))) {
        if (System.nanoTime() > deadline) {
          Map<TopicPartition, Long> reached = new HashMap<>();
          for (TopicPartition p : partitions) reached.put(p, consumer.position(p));
          throw new IllegalStateException("not at the end within " + CONSUME_LIMIT + ": " + ends + ", reached " + reached);
        }
        consumer.poll(Duration.ofMillis(20)).forEach(use);
      }
    }
  }

  // A member of a group that reads at least this many records, commits and leaves. Returns the values in order of arrival.
  private Object readInGroup(String topic, String group, long records) {
    Map<String, Object> props = Map.of("bootstrap.servers", bootstrap, "group.id", group, "enable.auto.commit", "false",
        "auto.offset.reset", "earliest", "isolation.level", "read_committed", "max.poll.records", "100", "fetch.max.wait.ms", FETCH_WAIT_MS);
    List<String> values = new ArrayList<>();
    try (var consumer = new KafkaConsumer<byte[], byte[]>(props, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.subscribe(List.of(topic));
      long deadline = System.nanoTime() + METADATA_LIMIT.toNanos();
      while (values.size() < records) {
        if (System.nanoTime() > deadline) throw new IllegalStateException("read " + values.size() + " of " + records + " records");
        for (ConsumerRecord<byte[], byte[]> r : consumer.poll(Duration.ofMillis(200))) {
          values.add(r.partition() + ":" + new String(r.value(), StandardCharsets.UTF_8));
        }
      }
      consumer.commitSync();
    }
    return values;
  }

  private static String text(byte[] bytes) {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  private static void digest(MessageDigest digest, ConsumerRecord<byte[], byte[]> r, long offset) {
    byte[] key = r.key() == null ? new byte[0] : r.key();
    byte[] value = r.value() == null ? new byte[0] : r.value();
    digest.update(ByteBuffer.allocate(24).putLong(offset).putLong(r.timestamp())
        .putInt(r.key() == null ? -1 : key.length).putInt(r.value() == null ? -1 : value.length).array());
    digest.update(key);
    digest.update(value);
    for (Header h : r.headers()) {
      digest.update(h.key().getBytes(StandardCharsets.UTF_8));
      digest.update(h.value());
    }
  }

  private Object startLoad(JsonNode c) throws Exception {
    String topic = c.get("topic").asText();
    Load load = new Load(producer(c), new Records(c, describePartitions(topic).size()), c.path("rate").asLong(1000));
    loads.put(topic, load);
    load.start();
    return null;
  }

  private Object startTransactions(JsonNode c) throws Exception {
    String topic = c.get("topic").asText();
    Transactions writer = new Transactions(producer(c), c.get("id").asText(), topic, describePartitions(topic).size());
    writer.producer.initTransactions();
    transactions.put(writer.id, writer);
    writer.start();
    return null;
  }

  // The settings that the topic has of its own.
  private Object topicSettings(String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Map<String, String> own = new TreeMap<>();
    for (ConfigEntry entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
      if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) own.put(entry.name(), entry.value());
    }
    return own;
  }

  // How many bytes of records a broker has sent to clients, from its JMX port.
  private static Object fetchedBytes(int port) throws Exception {
    try (var jmx = JMXConnectorFactory.connect(new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi"))) {
      return jmx.getMBeanServerConnection().getAttribute(
          new ObjectName("kafka.server:type=BrokerTopicMetrics,name=BytesOutPerSec"), "Count");
    }
  }

  private Object startReader(JsonNode c) {
    Map<String, Object> props = Map.of("bootstrap.servers", bootstrap, "group.id", c.get("group").asText(), "enable.auto.commit", "false",
        "auto.offset.reset", "earliest", "isolation.level", "read_committed", "max.poll.records", c.get("records").asText());
    Reader reader = new Reader(new KafkaConsumer<>(props, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
    List<String> topics = new ArrayList<>();
    c.get("topics").forEach(topic -> topics.add(topic.asText()));
    reader.consumer.subscribe(topics);
    readers.put(c.get("group").asText(), reader);
    reader.start();
    return null;
  }
}
