#include "tools/mirror/schemas/schema_records.h"

#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <utility>

#include "fetcher/client/committed_batches.h"
#include "fetcher/client/partition_error.h"
#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/schemas/registry_json.h"

namespace slipstream {
namespace {

constexpr size_t kSchemaIdFrameBytes = 5, kSchemaGuidFrameBytes = 17;
constexpr size_t kSchemaSamplesAtOnce = 64;  // each holds a response
constexpr int32_t kSchemaSampleBytes = 16 << 10;
// A sample covers this many offsets, since the outermost ones may be markers or tombstones.
constexpr int64_t kSchemaSampleOffsets = 8;

std::optional<NamedSchema> ParseSchemaIdFrame(ByteSpan bytes) {
  if (bytes.size() < kSchemaIdFrameBytes || bytes[0] != std::byte{0}) return std::nullopt;
  const auto id = ReadBigEndian<int32_t>(bytes, 1);
  return id > 0 ? std::optional(NamedSchema{id}) : std::nullopt;
}

std::optional<NamedSchema> ParseSchemaHeader(ByteSpan bytes) {
  if (bytes.size() < kSchemaGuidFrameBytes || bytes[0] != std::byte{1}) return ParseSchemaIdFrame(bytes);
  std::string guid = absl::BytesToHexString(AsText(bytes.subspan(1, kSchemaGuidFrameBytes - 1)));
  for (const size_t dash : {8U, 13U, 18U, 23U}) guid.insert(dash, 1, '-');
  return NamedSchema{0, std::move(guid)};
}

// A time in milliseconds, written as a long, looks like an id of about 100,000.
bool IsLikelySchemaId(int32_t id, const std::optional<ByteSpan>& data) {
  const bool may_be_long = data && data->size() == sizeof(int64_t);
  return id <= (may_be_long ? 10'000 : 10'000'000);
}

asio::awaitable<absl::Status> SampleSchemasFrom(PartitionReader& source, const SchemaSamplePlace& place, Offset from,
                                                SampledRecords which, SchemaSamples& samples) {
  const std::string& topic = place.partition.topic;
  int64_t visited = 0;
  const auto visit = [&](const Record& record) {
    if (++visited > kSchemaSampleOffsets) return;
    for (const bool of_key : {false, true}) {
      const char* const suffix = of_key ? "-key" : "-value";
      const std::optional<NamedSchema> named = FindNamedSchema(record, of_key);
      if (!named) continue;
      if (which != SampledRecords::kNewest || IsLikelySchemaId(named->id, of_key ? record.key : record.value))
        samples.try_emplace(*named, SampledSubject{topic, topic + suffix, place.copy_name + suffix});
    }
  };

  const Offset end = std::min(from + kSchemaSampleOffsets, place.ends.end);
  CommittedBatches batches(source, place.partition, from, kSchemaSampleBytes);
  batches.ExpectEndAt(end);
  while (from < end) {
    const absl::StatusOr<const CommittedBatch*> batch = co_await batches.Next();
    if (IsOutsideLog(batch.status())) break;  // retention has just deleted it
    if (!batch.ok() || *batch == nullptr) co_return batch.status();
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords(visit));
    from = (*batch)->view.last_offset() + 1;
  }
  co_return absl::OkStatus();
}

// The `seq` of records, by whether it is their offset.
struct SchemaSequences {
  std::set<int64_t> in_place;
  std::map<int64_t, Offset> elsewhere;
};

asio::awaitable<absl::StatusOr<SchemaSequences>> ReadSchemaSequences(AuditedCluster& cluster, std::string topic) {
  SchemaSequences found;
  const auto visit = [&found](const Record& record) {
    if (!record.key || !record.value) return;
    const std::optional<int64_t> sequence = ParseNumberMember(AsText(*record.key), "seq");
    if (sequence == record.offset.value)
      found.in_place.insert(*sequence);
    else if (sequence)
      found.elsewhere.emplace(*sequence, record.offset);
  };

  const std::set<std::string> names = {topic};
  co_await cluster.AskTopics(names);  // only for its leader
  PartitionReader& reader = cluster.reader();
  const TopicPartition partition{std::move(topic), 0};
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await reader.StartOf(partition));
  CommittedBatches batches(reader, partition, start);
  for (;;) {
    SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const batch, co_await batches.Next());
    if (batch == nullptr) co_return found;
    SLIP_CO_RETURN_IF_ERROR(batches.VisitRecords(visit));
  }
}

asio::awaitable<absl::Status> CompareSchemaSequences(AuditedCluster& source, AuditedCluster& copy,
                                                     const TopicFacts& topic, std::vector<SubjectFacts>& findings) {
  SLIP_CO_ASSIGN_OR_RETURN(const SchemaSequences copied, co_await ReadSchemaSequences(copy, topic.copy_name));
  if (copied.elsewhere.empty()) co_return absl::OkStatus();

  // A write that has lost a race lies elsewhere at the source too, and has the winner's `seq`.
  SLIP_CO_ASSIGN_OR_RETURN(const SchemaSequences original, co_await ReadSchemaSequences(source, topic.name));
  for (const auto& [sequence, offset] : copied.elsewhere) {
    if (!original.in_place.contains(sequence) || (copied.in_place.contains(sequence) && offset.value > sequence))
      continue;
    findings.push_back({topic.name, SubjectState::kMoved,
                        absl::StrCat("the record with seq ", sequence, " lies at offset ", offset.value)});
    break;
  }
  co_return absl::OkStatus();
}

}  // namespace

std::optional<NamedSchema> FindNamedSchema(const Record& record, bool of_key) {
  RecordHeaders headers = record.headers;
  while (const std::optional<RecordHeader> header = headers.Next())
    if (header->value && header->key == (of_key ? "__key_schema_id" : "__value_schema_id"))
      return ParseSchemaHeader(*header->value);
  return ParseSchemaIdFrame((of_key ? record.key : record.value).value_or(ByteSpan()));
}

std::vector<SchemaSamplePlace> ListSchemaSamplePlaces(const AuditFacts& facts) {
  std::vector<SchemaSamplePlace> places;
  for (const TopicFacts& topic : facts.topics) {
    if (!topic.excuse.empty() || !topic.source.ok()) continue;
    for (const auto& [index, ends] : topic.source->partitions)
      if (ends.ok() && ends->start < ends->end) places.push_back({{topic.name, index}, topic.copy_name, *ends});
  }
  return places;
}

asio::awaitable<absl::Status> SampleSchemas(asio::io_context& io, PartitionReader& source,
                                            const std::vector<SchemaSamplePlace>& places, SampledRecords which,
                                            SchemaSamples& samples) {
  const auto sample = [&](size_t i) -> asio::awaitable<absl::Status> {
    const LogEnds& ends = places[i].ends;
    const Offset newest = std::max(ends.start, Offset{ends.end.value - kSchemaSampleOffsets});
    SLIP_CO_RETURN_IF_ERROR(co_await SampleSchemasFrom(source, places[i], newest, which, samples));
    if (which == SampledRecords::kNewest || newest == ends.start) co_return absl::OkStatus();
    co_return co_await SampleSchemasFrom(source, places[i], ends.start, which, samples);
  };
  const std::vector<absl::Status> results = co_await AskEachIndex(io, places.size(), kSchemaSamplesAtOnce, sample);

  for (const absl::Status& result : results) SLIP_CO_RETURN_IF_ERROR(result);
  co_return absl::OkStatus();
}

asio::awaitable<void> SearchMovedSchemaRecords(AuditedCluster& source, AuditedCluster& copy, AuditFacts& facts) {
  for (const TopicFacts& topic : facts.topics) {
    if (topic.name != kSchemasTopic || !topic.excuse.empty() || !topic.source.ok() || !topic.copy.ok()) continue;
    const absl::Status read = co_await CompareSchemaSequences(source, copy, topic, facts.subjects);
    if (!read.ok()) facts.steps.push_back(SchemasNotChecked(read.message()));
  }
}

MoveStep SchemasNotChecked(absl::string_view why) {
  return {.cause = "schemas", .text = absl::StrCat("not checked: schemas; ", why), .is_manual = true};
}

}  // namespace slipstream
