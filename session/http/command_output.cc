#include "session/http/command_output.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <filesystem>

namespace slipstream {
namespace {

constexpr size_t kCommandOutputBytesMax = 1 << 20;
constexpr int kCommandPollMs = 20;

void CloseAllButStandardStreams(posix_spawn_file_actions_t& files) {
#if __GLIBC_PREREQ(2, 34)
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
#else
  // A socket that another thread opens after this listing stays open in the command until it ends.
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end; entry != end; entry.increment(error)) {
    int descriptor = 0;
    if (absl::SimpleAtoi(entry->path().filename().string(), &descriptor) && descriptor > STDERR_FILENO)
      ::posix_spawn_file_actions_addclose(&files, descriptor);
  }
#endif
}

// Returns the process id, which is that of its own process group too; -1: it cannot be started.
pid_t StartShell(std::string command, int output) {
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  CloseAllButStandardStreams(files);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t none;
  ::sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
  std::string shell = "/bin/sh", flag = "-c";
  const std::array<char*, 4> arguments = {shell.data(), flag.data(), command.data(), nullptr};
  pid_t pid = -1;
  if (::posix_spawn(&pid, shell.c_str(), &files, &attributes, arguments.data(), environ) != 0) pid = -1;
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return pid;
}

}  // namespace

absl::StatusOr<std::string> OutputOfCommand(const std::string& command, std::chrono::milliseconds timeout,
                                            const std::atomic<bool>& stop) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return absl::UnavailableError("cannot be started");
  const pid_t pid = StartShell(command, ends[1]);
  ::close(ends[1]);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::string output;
  pollfd readable{.fd = ends[0], .events = POLLIN, .revents = 0};  // fd -1: the output has ended, and poll only waits
  int ended = 0;
  bool has_ended = pid < 0;
  while (!has_ended && !stop && std::chrono::steady_clock::now() < deadline && output.size() < kCommandOutputBytesMax) {
    if (::poll(&readable, 1, kCommandPollMs) > 0) {
      std::array<char, 4096> piece{};
      const ssize_t got = ::read(ends[0], piece.data(), piece.size());
      if (got > 0)
        output.append(piece.data(), static_cast<size_t>(got));
      else
        readable.fd = -1;
    }
    has_ended = readable.fd < 0 && ::waitpid(pid, &ended, WNOHANG) != 0;
  }
  ::close(ends[0]);
  if (pid < 0) return absl::UnavailableError("cannot be started");
  if (!has_ended) {
    ::kill(-pid, SIGKILL);
    ::waitpid(pid, nullptr, 0);
    return absl::UnavailableError(absl::StrCat("has not ended within ", timeout.count(), " ms"));
  }
  if (WIFSIGNALED(ended)) return absl::UnavailableError(absl::StrCat("was ended by signal ", WTERMSIG(ended)));
  if (WEXITSTATUS(ended) != 0)
    return absl::UnauthenticatedError(absl::StrCat("ends with exit code ", WEXITSTATUS(ended)));
  return output;
}

}  // namespace slipstream
