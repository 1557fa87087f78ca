// Java's client as test_go_broker.py drives it: ScriptedClient BOOTSTRAP TOPIC PARTITIONS NAME FILE
// clients/scripted_client.py does the same with librdkafka, and explains the commands and the output.

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class ScriptedClient {
  private static String bootstrap, topic, name;
  private static int partitions;

  public static void main(String[] args) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    bootstrap = args[0];
    topic = args[1];
    partitions = Integer.parseInt(args[2]);
    name = args[3];
    PrintWriter file = new PrintWriter(args[4]);
    new Thread(() -> read(file)).start();

    var idempotent = producer(Map.of("enable.idempotence", "true"));
    var transactional = producer(Map.of("transactional.id", name, "transaction.timeout.ms", "600000", "compression.type", "lz4"));
    transactional.initTransactions();
    BufferedReader commands = new BufferedReader(new InputStreamReader(System.in));
    int next = 0;
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "begin" -> transactional.beginTransaction();
        case "write" -> {
          for (int end = next + Integer.parseInt(words[1]); next < end; next++) {
            send(idempotent, "idempotent", next);
            send(transactional, "transactional", next);
            if (next % 5 == 0) Thread.sleep(2);
          }
        }
        case "flush" -> {
          idempotent.flush();
          transactional.flush();
        }
        case "commit" -> transactional.commitTransaction();
        case "abort" -> transactional.abortTransaction();
        default -> throw new IllegalArgumentException(line);
      }
      System.out.println("done " + line);
    }
    System.exit(0);
  }

  private static Map<String, Object> settings(Map<String, String> own) {
    Map<String, Object> all = new HashMap<>(own);
    all.putAll(Map.of("bootstrap.servers", bootstrap, "request.timeout.ms", "3000", "socket.connection.setup.timeout.ms", "3000"));
    return all;
  }

  private static KafkaProducer<String, String> producer(Map<String, String> own) {
    Map<String, Object> all = settings(own);
    all.putAll(Map.of("delivery.timeout.ms", "600000", "max.block.ms", "600000", "linger.ms", "2"));
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  private static void send(KafkaProducer<String, String> producer, String kind, int number) {
    producer.send(new ProducerRecord<>(topic, number % partitions, null, name + "-" + kind + " " + number), (metadata, error) -> {
      if (error != null) fail(error);
    });
  }

  private static void read(PrintWriter file) {
    var own = Map.of("isolation.level", "read_committed", "auto.offset.reset", "none");
    try (var consumer = new KafkaConsumer<>(settings(own), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(IntStream.range(0, partitions).mapToObj(number -> new TopicPartition(topic, number)).toList());
      consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
      while (true) {
        consumer.poll(Duration.ofSeconds(1)).forEach(record -> file.println(record.partition() + " " + record.offset() + " " + record.value()));
        file.flush();
      }
    }
  }

  private static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }
}
