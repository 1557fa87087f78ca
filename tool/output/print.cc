#include "tool/output/print.h"

#include <absl/strings/str_cat.h>
#include <poll.h>
#include <sys/stat.h>

#include <algorithm>
#include <memory>

#include "tool/output/log_lines.h"

namespace slipstream {
namespace {

constexpr size_t kBytesKeptMax = 8 << 20;  // minutes of progress, for each reader

struct Readers {
  std::shared_ptr<OutputThread> out, err;  // the same one if both streams lead to the same place: it keeps their order
};
Readers readers;  // empty: printing waits

bool LeadToTheSamePlace() {
  struct stat out {
  }, err{};
  return ::fstat(::fileno(stdout), &out) == 0 && ::fstat(::fileno(stderr), &err) == 0 && out.st_dev == err.st_dev &&
         out.st_ino == err.st_ino;
}

void ReportDropped(OutputThread& reader, absl::string_view name, bool at_end) {
  const size_t dropped = reader.TakeDropped(at_end);
  if (dropped == 0) return;
  const std::string text = absl::StrCat(dropped, dropped == 1 ? " line was" : " lines were",
                                        " not printed, because nobody read ", name, " for a while");
  PrintLogLine({.text = text}, Importance::kResult);
}

}  // namespace

void PrintText(std::FILE* stream, std::string text, Importance importance) {
  if (text.empty()) return;
  const std::shared_ptr<OutputThread>& reader = stream == stdout ? readers.out : readers.err;
  if (reader == nullptr) {
    (void)std::fwrite(text.data(), 1, text.size(), stream);
    return;
  }
  // Before the first text after the gap. Not for results, or it would report what it prints itself.
  if (importance == Importance::kProgress) ReportDropped(*reader, stream == stdout ? "stdout" : "stderr", false);
  reader->Add(::fileno(stream), std::move(text), importance);
}

void PrintInBackground() {
  std::fflush(stdout);
  readers.out = std::make_shared<OutputThread>(kBytesKeptMax);
  readers.err = LeadToTheSamePlace() ? readers.out : std::make_shared<OutputThread>(kBytesKeptMax);
}

void FinishPrinting(std::optional<std::chrono::milliseconds> patience) {
  if (readers.out == nullptr) return;
  const auto all_is_written = [](std::chrono::milliseconds at_most) {
    const auto end = std::chrono::steady_clock::now() + at_most;
    const auto left = [&] {
      return std::max(std::chrono::milliseconds(0),
                      std::chrono::duration_cast<std::chrono::milliseconds>(end - std::chrono::steady_clock::now()));
    };
    return readers.out->AwaitWritten(left()) && readers.err->AwaitWritten(left());
  };
  ReportDropped(*readers.out, "stdout", true);
  ReportDropped(*readers.err, "stderr", true);
  if (!patience) {
    while (!all_is_written(std::chrono::hours(1))) continue;
  } else if (!all_is_written(*patience / 2)) {
    readers.out->DropProgress();
    readers.err->DropProgress();
    (void)all_is_written(*patience / 2);
  }
  readers = {};
}

bool ReaderIsBehind(std::FILE* stream) {
  pollfd ready{.fd = ::fileno(stream), .events = POLLOUT, .revents = 0};
  return ::poll(&ready, 1, /*timeout=*/0) == 0;
}

}  // namespace slipstream
