// `slipstream dump`: shows and checks the files of a log dir or a partition directory, in the format of Kafka's
// kafka-dump-log.
#pragma once

#include <absl/status/status.h>

#include <cstddef>
#include <filesystem>
#include <ostream>

#include "log/io/file_io.h"

namespace slipstream {

struct DumpOptions {
  bool deep = false;                           // also print a line per record, with key and value
  size_t plain_bytes_max = size_t{256} << 20;  // the largest size that a batch may decompress to
};

// Dumps one file, or every file of a directory in order of their names; of a log dir its own files first, then its
// partitions. Corrupt bytes, and indexes that contradict their log, are reported in lines that begin with "Problem:";
// the dump goes on, and returns kDataLoss at the end. kInvalidArgument: a file of an unknown kind. kNotFound: a
// directory without any known file. An error of FileIo ends the dump.
absl::Status DumpPath(FileIo& io, const std::filesystem::path& path, const DumpOptions& options, std::ostream& out);

}  // namespace slipstream
