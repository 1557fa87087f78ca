// Real MirrorMaker 2, one file after the other in one JVM: most of the time until it copies would go into starting JVMs.
// Reads one JSON object a line from standard input, answers with one JSON object a line: {"ok": result} or {"error": text}.
// The class MirrorMaker in tests/system/kafka/mirror_maker.py wraps each command in a method.

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.mirror.MirrorMaker;

public class MirrorMakerDriver {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Map<String, Admin> clusters = new HashMap<>();
  private MirrorMaker running;

  public static void main(String[] args) throws Exception {
    PrintStream out = System.out;
    System.setOut(System.err);
    MirrorMakerDriver driver = new MirrorMakerDriver();
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Map<String, Object> answer = new HashMap<>();
      try {
        answer.put("ok", driver.run(JSON.readTree(line)));
      } catch (Exception e) {
        answer.put("error", (e instanceof ExecutionException ? e.getCause() : e).toString());
      }
      out.println(JSON.writeValueAsString(answer));
      out.flush();
    }
    System.exit(0);
  }

  private Object run(JsonNode c) throws Exception {
    switch (c.get("do").asText()) {
      case "start" -> {
        running = new MirrorMaker(Utils.propsToStringMap(Utils.loadProps(c.get("file").asText())));
        running.start();
        return null;
      }
      case "stop" -> {
        running.stop();
        running.awaitStop();
        return null;
      }
      default -> {
        Admin admin = clusters.computeIfAbsent(c.get("cluster").asText(), at -> Admin.create(
            Map.of("bootstrap.servers", at, "request.timeout.ms", "10000", "default.api.timeout.ms", "20000")));
        return c.get("do").asText().equals("contents") ? contents(admin) : clear(admin, Pattern.compile(c.get("topics").asText()));
      }
    }
  }

  private static List<String> groups(Admin admin) throws Exception {
    return admin.listGroups().all().get().stream().map(GroupListing::groupId).toList();
  }

  // Topics with their log end offsets and settings, and the committed offsets of groups. null: ask again, since a topic is being
  // created or deleted, or the broker is busy.
  private static Object contents(Admin admin) throws Exception {
    try {
      Map<String, Object> topics = new TreeMap<>(), groups = new TreeMap<>();
      var described = admin.describeTopics(admin.listTopics().names().get()).allTopicNames().get();
      for (var topic : described.values()) {
        Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
        topic.partitions().forEach(p -> ends.put(new TopicPartition(topic.name(), p.partition()), OffsetSpec.latest()));
        var offsets = admin.listOffsets(ends).all().get();
        List<Long> records = new ArrayList<>();
        topic.partitions().forEach(p -> records.add(offsets.get(new TopicPartition(topic.name(), p.partition())).offset()));
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic.name());
        Map<String, String> settings = new TreeMap<>();
        for (ConfigEntry entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries())
          settings.put(entry.name(), entry.value());
        topics.put(topic.name(), Map.of("records", records, "settings", settings));
      }
      for (String group : groups(admin)) {
        Map<String, Long> committed = new TreeMap<>();
        admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().forEach((p, offset) -> {
          if (offset != null) committed.put(p.toString(), offset.offset());
        });
        groups.put(group, committed);
      }
      return Map.of("topics", topics, "groups", groups);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) return null;
      throw e;
    }
  }

  // Deletes these topics and, if there are none left, all groups.
  private static Object clear(Admin admin, Pattern topics) throws Exception {
    List<String> deleted = admin.listTopics().names().get().stream().filter(name -> topics.matcher(name).matches()).toList();
    admin.deleteTopics(deleted).all().get();
    while (admin.listTopics().names().get().stream().anyMatch(deleted::contains)) Thread.sleep(50);
    if (admin.listTopics().names().get().isEmpty()) admin.deleteConsumerGroups(groups(admin)).all().get();
    return null;
  }
}
