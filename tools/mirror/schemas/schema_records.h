// What records say about schemas: which ones they name, and whether a registry could load a copy of its topic.
#pragma once

#include <absl/status/statusor.h>

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "audit/audited_cluster.h"
#include "audit/facts.h"
#include "fetcher/client/partition_reader.h"
#include "log/record/record.h"

namespace slipstream {

struct NamedSchema {
  int32_t id = 0;  // 0: the record names a GUID
  std::string guid = {};

  auto operator<=>(const NamedSchema&) const = default;
};

// Returns the schema that the key or the value names, in a header or in its first five bytes.
std::optional<NamedSchema> FindNamedSchema(const Record& record, bool of_key);

// A topic whose records name a schema, and the subjects that its consumers ask for by default.
struct SampledSubject {
  std::string topic, at_source, at_target;
};
using SchemaSamples = std::map<NamedSchema, SampledSubject>;

struct SchemaSamplePlace {
  TopicPartition partition;
  std::string copy_name;
  LogEnds ends;
};

// Returns the source's partitions that have records, and are to be copied.
std::vector<SchemaSamplePlace> ListSchemaSamplePlaces(const AuditFacts& facts);

enum class SampledRecords : uint8_t {
  kOldestAndNewest,
  kNewest,  // for a hint that no registry confirms, so it skips data that is more likely a number
};

// Adds what these partitions' records name, also if it returns the error of one. All arguments outlive the call.
asio::awaitable<absl::Status> SampleSchemas(asio::io_context& io, PartitionReader& source,
                                            const std::vector<SchemaSamplePlace>& places, SampledRecords which,
                                            SchemaSamples& samples);

// Redpanda's registry loads a record of _schemas only if it lies at the offset in its key, `seq`. Adds a finding if a
// record does so at the source, and no longer at the copy. Both readers know the leaders of the facts' topics.
asio::awaitable<void> SearchMovedSchemaRecords(AuditedCluster& source, AuditedCluster& copy, AuditFacts& facts);

MoveStep SchemasNotChecked(absl::string_view why);

}  // namespace slipstream
