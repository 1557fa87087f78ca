// Java clients that keep running through errors. lasting_clients.py describes the lines of standard input and output.

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class LastingClients {
  public static void main(String[] args) {
    Map<String, BlockingQueue<String[]>> queues = new HashMap<>();
    for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
      String[] words = in.nextLine().split(" ");
      if (queues.containsKey(words[0])) {
        queues.get(words[0]).add(words);
        continue;
      }
      BlockingQueue<String[]> commands = new LinkedBlockingQueue<>();
      queues.put(words[0], commands);
      new Thread(() -> run(words[0], words[1], words[2], words[3], words[4], commands)).start();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void run(String name, String role, String address, String topic, String reset, BlockingQueue<String[]> commands) {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", address, "client.id", name, "enable.metrics.push", false));
    try {
      if (List.of("assigned", "classic", "consumer").contains(role)) consume(name, role, topic, reset, settings);
      else produce(name, role, topic, settings, commands);
    } catch (Exception e) {
      report(name, e);
    }
  }

  private static void consume(String name, String role, String topic, String reset, Map<String, Object> settings) throws InterruptedException {
    settings.putAll(Map.of("group.id", name, "fetch.max.wait.ms", 5000, "group.protocol", role.equals("consumer") ? role : "classic"));
    if (!reset.equals("default")) settings.put("auto.offset.reset", reset);
    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    if (role.equals("assigned")) consumer.assign(List.of(new TopicPartition(topic, 0)));
    else consumer.subscribe(List.of(topic));
    while (true) {
      try {
        consumer.poll(Duration.ofSeconds(5)).forEach(record -> System.out.println(name + " read " + record.value()));
      } catch (RuntimeException e) {
        report(name, e);
        Thread.sleep(1000);
      }
    }
  }

  private static void produce(String name, String role, String topic, Map<String, Object> settings, BlockingQueue<String[]> commands)
      throws InterruptedException {
    settings.putAll(Map.of("enable.idempotence", !role.equals("plain"), "delivery.timeout.ms", 900_000, "max.block.ms", 900_000));
    boolean hasTransactions = role.equals("transactional");
    if (hasTransactions) settings.putAll(Map.of("transactional.id", name, "transaction.timeout.ms", 900_000));
    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    if (hasTransactions) producer.initTransactions();
    for (String[] words = commands.take();; words = commands.take()) {
      try {
        switch (words[1]) {
          case "begin" -> producer.beginTransaction();
          case "send" -> {
            String value = words[2];
            producer.send(new ProducerRecord<>(topic, value), (metadata, e) -> {
              if (e == null) System.out.println(name + " confirmed " + value);
              else report(name, e);
            });
          }
          default -> {
            producer.commitTransaction();
            System.out.println(name + " committed " + words[2]);
          }
        }
      } catch (RuntimeException e) {
        report(name, e);
        if (words[1].equals("commit")) abort(name, producer);
      }
    }
  }

  private static void abort(String name, KafkaProducer<String, String> producer) {
    try {
      producer.abortTransaction();
    } catch (RuntimeException e) {
      report(name, e);
    }
  }

  private static void report(String name, Throwable error) {
    while (error.getCause() != null) error = error.getCause();
    System.out.println(name + " error " + error.toString().replace('\n', ' '));
  }
}
