// Spark in this JVM. Spark in tests/system/kafka/stream_jobs.py wraps its command in a method.

import com.fasterxml.jackson.databind.JsonNode;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.streaming.Trigger;

public class SparkDriver {
  public static void main(String[] args) throws Exception {
    KafkaDriver.serve(SparkDriver::collect);
  }

  // Runs a query up to the end of "payments". Its state is the list of all values that it has ever read, and is returned.
  private static Object collect(JsonNode c) throws Exception {
    SparkSession.Builder builder = SparkSession.builder().master("local[1]");
    KafkaDriver.strings(c.get("settings")).forEach((name, value) -> builder.config(name, value));
    SparkSession spark = builder.getOrCreate();
    spark.readStream().format("kafka").options(KafkaDriver.strings(c.get("options"))).load()
        .agg(functions.collect_list(functions.col("value").cast("string")))
        .writeStream().format("memory").queryName("seen").outputMode("complete").trigger(Trigger.AvailableNow())
        .option("checkpointLocation", c.get("checkpoint").asText()).start().awaitTermination();
    return spark.table("seen").first().getList(0);
  }
}
