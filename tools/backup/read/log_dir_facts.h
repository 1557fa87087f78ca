// Reads back a log dir that a restore has written and closed, for its audit.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>

#include "audit/facts.h"
#include "broker/description/source_description.h"
#include "log/io/file_io.h"

namespace slipstream {

struct ExpectedLog {
  LogEnds ends;        // in the restore point
  uint64_t bytes = 0;  // that were written
};

// Returns `source` and `logs` beside what the files have. Reads only the headers of the last batches. Blocks.
AuditFacts ReadLogDirFacts(FileIo& io, const std::filesystem::path& log_dir, const SourceDescription& source,
                           const std::map<TopicPartition, ExpectedLog>& logs);

}  // namespace slipstream
