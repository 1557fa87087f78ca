// The dump of each kind of file. All have the same signature, so that a table can choose one by the file's name. For a
// corrupt file they add a problem to the report and return OK; an error means that the file could not be read.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <filesystem>
#include <ostream>

#include "log/base/offset.h"
#include "log/io/file_io.h"
#include "settings/printable.h"
#include "tools/cli/dump/dump.h"

namespace slipstream {

// Takes the output of a dump and counts the problems.
class DumpReport {
 public:
  explicit DumpReport(std::ostream& out) : out_(out) {}

  void Line(absl::string_view text) { out_ << Printable(text) << '\n'; }
  void Problem(const std::filesystem::path& file, absl::string_view what) {
    ++problems_;
    Line(absl::StrCat("Problem: ", file.filename().native(), ": ", what));
  }
  int problems() const { return problems_; }

 private:
  std::ostream& out_;
  int problems_ = 0;
};

absl::Status DumpLog(FileIo& io, const std::filesystem::path& path, const DumpOptions& options, DumpReport& report);

// Both compare every entry with the .log file beside them (LOG-94).
absl::Status DumpOffsetIndex(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                             DumpReport& report);
absl::Status DumpTimeIndex(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                           DumpReport& report);

absl::Status DumpTransactionIndex(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                  DumpReport& report);
absl::Status DumpProducerSnapshot(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                  DumpReport& report);

absl::Status DumpOffsetCheckpoint(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                  DumpReport& report);
absl::Status DumpLeaderEpochs(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                              DumpReport& report);
absl::Status DumpPartitionMetadata(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                   DumpReport& report);
absl::Status DumpMetaProperties(FileIo& io, const std::filesystem::path& path, const DumpOptions& options,
                                DumpReport& report);

// Returns the base offset from the name of a segment file. kInvalidArgument: it is no such name.
absl::StatusOr<Offset> SegmentBaseOffset(const std::filesystem::path& path);

}  // namespace slipstream
