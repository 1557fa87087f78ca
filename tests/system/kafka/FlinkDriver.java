// Flink in this JVM, one job at a time. Flink in tests/system/kafka/stream_jobs.py wraps each command in a method.

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;

public class FlinkDriver {
  private JobClient job;
  private CompletableFuture<?> result;

  public static void main(String[] args) throws Exception {
    KafkaDriver.serve(new FlinkDriver()::run);
  }

  private Object run(JsonNode c) throws Exception {
    return switch (c.get("do").asText()) {
      case "start" -> start(c);
      case "failure" -> result.handle((done, error) -> error == null ? null : rootOf(error).toString()).getNow(null);
      case "stop" -> {
        String savepoint = job.stopWithSavepoint(false, c.get("directory").asText(), SavepointFormatType.CANONICAL).get(3, TimeUnit.MINUTES);
        result.get(3, TimeUnit.MINUTES);
        yield savepoint;
      }
      case "cancel" -> {
        if (result == null || result.isDone()) yield null;
        job.cancel();
        yield result.handle((done, error) -> null).get(3, TimeUnit.MINUTES);
      }
      case "select" -> select(c);
      default -> throw new IllegalArgumentException("unknown command " + c);
    };
  }

  private static Throwable rootOf(Throwable error) {
    return error.getCause() == null ? error : rootOf(error.getCause());
  }

  private static StreamExecutionEnvironment environment(JsonNode c) {
    return StreamExecutionEnvironment.createLocalEnvironment(1, Configuration.fromMap(KafkaDriver.strings(c.get("settings"))));
  }

  static final class Counter extends RichMapFunction<String, String> {
    private transient ValueState<Long> count;

    @Override
    public void open(OpenContext context) {
      count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Types.LONG));
    }

    @Override
    public String map(String value) throws Exception {
      count.update(count.value() == null ? 1 : count.value() + 1);
      return count.value() + " " + value;
    }
  }

  // For each record of "payments" it writes "COUNT VALUE" to "totals", in transactions.
  @SuppressWarnings("deprecation")  // Flink's interface takes OffsetResetStrategy
  private Object start(JsonNode c) throws Exception {
    String cluster = c.get("cluster").asText();
    KafkaSource<String> source = KafkaSource.<String>builder().setBootstrapServers(cluster).setTopics("payments").setGroupId("flink")
        .setStartingOffsets(OffsetsInitializer.committedOffsets(OffsetResetStrategy.EARLIEST))
        .setProperty("isolation.level", "read_committed").setValueOnlyDeserializer(new SimpleStringSchema()).build();
    KafkaSink<String> sink = KafkaSink.<String>builder().setBootstrapServers(cluster)
        .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("totals").setValueSerializationSchema(new SimpleStringSchema()).build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix(c.get("prefix").asText())
        .setProperty("transaction.timeout.ms", "600000").build();
    StreamExecutionEnvironment environment = environment(c);
    environment.fromSource(source, WatermarkStrategy.noWatermarks(), "payments").uid(c.get("source_uid").asText())
        .keyBy(value -> "all", Types.STRING).map(new Counter()).uid("counter")
        .sinkTo(sink).uid(c.get("sink_uid").asText());
    job = environment.executeAsync();
    result = job.getJobExecutionResult();
    return null;
  }

  // Returns the values of "payments" from these offsets to the end, as Flink SQL reads them.
  private static Object select(JsonNode c) throws Exception {
    StreamTableEnvironment tables = StreamTableEnvironment.create(environment(c));
    tables.executeSql("""
        CREATE TABLE payments (line STRING) WITH ('connector' = 'kafka', 'topic' = 'payments', 'format' = 'raw',
          'properties.bootstrap.servers' = '%s', 'properties.group.id' = 'sql', 'properties.isolation.level' = 'read_committed',
          'scan.bounded.mode' = 'latest-offset', 'scan.startup.mode' = 'specific-offsets', 'scan.startup.specific-offsets' = '%s')"""
        .formatted(c.get("cluster").asText(), c.get("offsets").asText()));
    List<Object> values = new ArrayList<>();
    try (var rows = tables.executeSql("SELECT line FROM payments").collect()) {
      rows.forEachRemaining(row -> values.add(row.getField(0)));
    }
    return values;
  }
}
