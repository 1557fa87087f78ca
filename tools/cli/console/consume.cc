#include "tools/cli/console/consume.h"

#include <absl/strings/str_cat.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <system_error>
#include <utility>

#include "log/base/status.h"
#include "tools/cli/console/consumed_backup.h"
#include "tools/cli/output/print.h"
#include "tools/cli/stop_signals.h"
#include "tools/cli/wipe_freed_memory.h"
#include "tools/common/exit_code.h"
#include "tools/common/run_main.h"

namespace slipstream {
namespace {

constexpr size_t kTextBytesKept = 256 << 10;              // before they are written
constexpr size_t kPipeWriteBytes = 4096;                  // a pipe that has room at all takes them without a wait
constexpr std::chrono::milliseconds kWatchInterval{100};  // of the clock, the reader of our output, and signals
// A shorter --timeout-ms waits this long for the first responses: before those, nobody knows whether there are records.
constexpr std::chrono::seconds kFirstResponseWait{5};

class ConsumeRun {
 public:
  // `backup`: nullptr reads from a cluster.
  ConsumeRun(const ConsumeFlags& flags, ConsumeSettings settings, const BackedUpTopic* backup)
      : flags_(flags), lines_(std::move(settings.lines)), signals_(io_, [this] { reader_->Close(); }) {
    ConsumedRecords::Sink sink{.visit = [this](int32_t partition, const RecordBatchView& batch,
                                               const Record& record) { return Add(partition, batch, record); },
                               .on_response_end = [this] { Write(); },
                               .trouble = PrintTrouble};
    if (backup != nullptr)
      reader_ = ConsumeBackup(io_, *backup, std::move(settings.reader), std::move(sink));
    else
      reader_ = std::make_unique<ConsumedTopic>(io_, std::move(settings.reader), std::move(sink));
    struct stat file {};
    output_is_file_ = ::fstat(STDOUT_FILENO, &file) == 0 && S_ISREG(file.st_mode);
  }

  absl::Status Run() {
    if (HasAll()) return absl::OkStatus();
    asio::co_spawn(io_, Watch(), RethrowException{});
    absl::Status result = RunMain(io_, reader_->Run());
    result.Update(failure_);
    if (signals_.stopped() && !flags_.until.empty())
      result.Update(absl::CancelledError("interrupted before all records were printed"));
    if (result.ok()) PrintTo(stderr, "Processed a total of {} messages\n", count_);  // as kafka-console-consumer does
    return result;
  }

 private:
  bool HasAll() const { return flags_.max_messages >= 0 && count_ >= flags_.max_messages; }

  bool Add(int32_t partition, const RecordBatchView& batch, const Record& record) {
    AppendRecord(record, partition, batch.has_log_append_time(), lines_, text_);
    ++count_;
    if (text_.size() >= kTextBytesKept) Write();
    return !HasAll() && !ends_;
  }

  // Waits for a slow reader, but not after a signal.
  void Write() {
    if (text_.empty()) return;
    absl::string_view rest = text_;
    while (!rest.empty() && !ends_ && !signals_.stopped()) {
      pollfd ready{.fd = STDOUT_FILENO, .events = POLLOUT, .revents = 0};
      if (::poll(&ready, 1, static_cast<int>(kWatchInterval.count())) <= 0) continue;
      const ssize_t written =
          ::write(STDOUT_FILENO, rest.data(), output_is_file_ ? rest.size() : std::min(rest.size(), kPipeWriteBytes));
      if (written >= 0) {
        rest.remove_prefix(static_cast<size_t>(written));
      } else if (errno != EINTR && errno != EAGAIN) {
        ends_ = true;
        if (errno != EPIPE)  // else the reader has all it wanted
          failure_ = absl::UnavailableError(
              absl::StrCat("cannot write to standard output: ", std::system_category().message(errno)));
      }
    }
    text_.clear();
    last_written_ = std::chrono::steady_clock::now();
  }

  asio::awaitable<void> Watch() {
    InterruptibleSleep pause(io_.get_executor());
    const auto started_by = std::chrono::steady_clock::now() + kFirstResponseWait;
    while (!ends_) {
      co_await pause.For(kWatchInterval);
      // Without new records no write would notice that `head` has ended.
      pollfd output{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
      const bool reader_is_gone = ::poll(&output, 1, 0) > 0 && (output.revents & POLLERR) != 0;
      const auto now = std::chrono::steady_clock::now();
      const bool is_late = flags_.timeout_ms >= 0 &&
                           now - last_written_ >= std::chrono::milliseconds(flags_.timeout_ms) &&
                           (now >= started_by || !reader_->AwaitsFirstResponse());
      if (is_late && !ends_ && !reader_is_gone)
        failure_ = Annotate(reader_->HoldUp(), "--timeout-ms expired before all records were read");
      ends_ = ends_ || reader_is_gone || is_late;
    }
    reader_->Close();
  }

  const ConsumeFlags& flags_;
  const RecordFormat lines_;
  std::string text_;  // lines that are not written yet
  int64_t count_ = 0;
  bool output_is_file_ = false, ends_ = false;
  absl::Status failure_;  // of the output, or of --timeout-ms
  std::chrono::steady_clock::time_point last_written_ = std::chrono::steady_clock::now();
  asio::io_context io_{1};
  StopSignals signals_;
  std::unique_ptr<ConsumedRecords> reader_;
};

}  // namespace

absl::Status RunConsume(const ConsumeFlags& flags) {
  ConsumeSettings settings;
  {
    const WipeFreedMemory wipe;
    SLIP_RETURN_IF_ERROR(WithExitCode(ReadSettings(flags, settings), ExitCode::kUsage));
  }
  if (!settings.notice.empty()) PrintTrouble(settings.notice);
  if (settings.reader.until_caught_up && settings.reader.start == kLatestTimestamp && flags.offset.empty())
    PrintTrouble("reading begins at the topic's end, so --until stops immediately; add --from-beginning or --offset");
  std::signal(SIGPIPE, SIG_IGN);  // a write says when nobody reads our output any more
  if (!flags.reads_backup()) return ConsumeRun(flags, std::move(settings), nullptr).Run();
  BackupFlags store = flags.backup;
  store.config = flags.config;
  SLIP_ASSIGN_OR_RETURN(const BackedUpTopic backup, BackedUpTopic::Open(store, flags.at, settings.reader));
  return ConsumeRun(flags, std::move(settings), &backup).Run();
}

}  // namespace slipstream
