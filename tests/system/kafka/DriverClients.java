// The records that KafkaDriver writes, and its clients that run beside a test.

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

// What a record holds is a function of topic, sequence number and the options alone.
final class Records {
  private final JsonNode options;
  private final String topic;
  private final int size;
  private final int keys;
  private final boolean text;
  private final int partition;
  private final int partitions;
  private final Random random;

  Records(JsonNode options, int partitions) {
    this.options = options;
    this.topic = options.get("topic").asText();
    this.size = options.path("size").asInt(100);
    this.keys = options.path("keys").asInt(0);
    this.text = options.path("text").asBoolean(true);
    this.partition = options.path("partition").asInt(-1);
    this.partitions = partitions;
    this.random = new Random(options.path("seed").asLong(42));
  }

  ProducerRecord<byte[], byte[]> next(long sequence) {
    byte[] value = new byte[size];
    if (text) {
      byte[] words = (topic + " record " + sequence + " the quick brown fox jumps over the lazy dog; ").getBytes(StandardCharsets.UTF_8);
      for (int i = 0; i < size; i++) value[i] = words[i % words.length];
    } else {
      random.nextBytes(value);
    }
    byte[] key = keys > 0 ? String.format("key-%08d", sequence % keys).getBytes(StandardCharsets.UTF_8) : null;
    int target = partition >= 0 ? partition : (int) (sequence % partitions);
    if (options.path("nulls").asBoolean(false) && sequence % 7 == 3) value = null;
    Long timestamp = options.has("first_timestamp") ? options.get("first_timestamp").asLong() + sequence : null;
    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, target, timestamp, key, value);
    if (options.path("headers").asBoolean(false)) record.headers().add("sequence", Long.toString(sequence).getBytes(StandardCharsets.UTF_8));
    return record;
  }
}

// A producer that keeps on writing, at most `rate` records a second, until finish().
final class Load extends Thread {
  private final KafkaProducer<byte[], byte[]> producer;
  private final Records records;
  private final long rate;
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private volatile boolean stopping;

  Load(KafkaProducer<byte[], byte[]> producer, Records records, long rate) {
    this.producer = producer;
    this.records = records;
    this.rate = rate;
    setDaemon(true);
  }

  @Override
  public void run() {
    try {
      long began = System.nanoTime();
      for (long sequence = 0; !stopping; sequence++) {
        while (!stopping && sequence > (System.nanoTime() - began) / 1_000_000_000.0 * rate) Thread.sleep(2);
        producer.send(records.next(sequence), (metadata, e) -> {
          if (e != null) failure.compareAndSet(null, e);
          else acknowledged.incrementAndGet();
        });
      }
    } catch (Exception e) {
      failure.compareAndSet(null, e);
    }
  }

  long finish() throws Exception {
    stopping = true;
    join();
    producer.close();
    if (failure.get() != null) throw failure.get();
    return acknowledged.get();
  }
}

// Writes one transaction after the other, until finish(). Number N has the record "ID N" in each partition, and commits offset 0 with
// the metadata N for the group ID. Every fifth is aborted.
final class Transactions extends Thread {
  final KafkaProducer<byte[], byte[]> producer;
  final String id;
  private final String topic;
  private final int partitions;
  private final AtomicReference<Exception> failure = new AtomicReference<>();
  private volatile boolean stopping;

  Transactions(KafkaProducer<byte[], byte[]> producer, String id, String topic, int partitions) {
    this.producer = producer;
    this.id = id;
    this.topic = topic;
    this.partitions = partitions;
    setDaemon(true);
  }

  @Override
  @SuppressWarnings("removal")
  public void run() {
    try {
      for (long number = 0; !stopping; number++) {
        producer.beginTransaction();
        byte[] value = (id + " " + number).getBytes(StandardCharsets.UTF_8);
        for (int p = 0; p < partitions; p++) producer.send(new ProducerRecord<>(topic, p, null, value));
        producer.sendOffsetsToTransaction(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0, Long.toString(number))),
            new ConsumerGroupMetadata(id));
        producer.flush();
        if (number % 5 == 4) producer.abortTransaction();
        else producer.commitTransaction();
      }
    } catch (Exception e) {
      failure.set(e);
    }
  }

  Object finish() throws Exception {
    stopping = true;
    join();
    producer.close();
    if (failure.get() != null) throw failure.get();
    return null;
  }
}

// A member of a group that reads at most `records` at a time, ten times a second, and commits them, until finish().
final class Reader extends Thread {
  final KafkaConsumer<byte[], byte[]> consumer;
  private volatile boolean stopping;

  Reader(KafkaConsumer<byte[], byte[]> consumer) {
    this.consumer = consumer;
    setDaemon(true);
  }

  @Override
  public void run() {
    while (!stopping) {
      try {
        consumer.poll(Duration.ofMillis(100));
        consumer.commitSync();
        Thread.sleep(100);
      } catch (KafkaException e) {
        // A broker is down: the next round tries again.
      } catch (InterruptedException e) {
        return;
      }
    }
  }

  Object finish() throws Exception {
    stopping = true;
    join();
    consumer.close();
    return null;
  }
}
