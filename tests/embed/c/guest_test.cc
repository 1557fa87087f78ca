// The library is a guest in its process: the host's signals, children and exit are not its business.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <optional>
#include <set>

#include "tests/embed/c/c_broker.h"

namespace slipstream::c_test {
namespace {

std::set<int> InheritableDescriptors() {
  std::set<int> descriptors;
  for (int descriptor = 0; descriptor < 1024; ++descriptor)
    if (const int flags = ::fcntl(descriptor, F_GETFD); flags >= 0 && (flags & FD_CLOEXEC) == 0)
      descriptors.insert(descriptor);
  return descriptors;
}

// Returns what `work` returns in a child of fork.
int InChild(const std::function<int()>& work) {
  const pid_t child = ::fork();
  if (child == 0) ::_exit(work());
  int status = 0;
  return ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

slipstream_replicas* OpenIn(const std::string& log_dir, int32_t id, const std::string& properties = "",
                            const char* listen = "127.0.0.1:0") {
  const slipstream_replicas_options options = {.size = sizeof options,
                                               .broker_id = id,
                                               .cluster_id = "guest",
                                               .log_dirs = log_dir.c_str(),
                                               .listen = listen,
                                               .properties = properties.c_str()};
  slipstream_replicas* opened = nullptr;
  MUST(slipstream_replicas_open(&options, &opened, &error));
  return opened;
}

TEST(CGuest, NoDescriptorIsInheritedAndNoHandlerReplaced) {
  const auto handler_before = std::signal(SIGPIPE, SIG_DFL);
  const std::set<int> before = InheritableDescriptors();
  const Broker leader(1), follower(2);
  MUST(slipstream_replicas_set_broker(follower.handle, 1, leader.address, &error));
  for (const Broker* broker : {&leader, &follower}) broker->Become(StateOf({2, {1, 2}}));
  EXPECT_EQ(leader.Append(BatchOf({"a"}))->code, SLIPSTREAM_OK);
  EXPECT_EQ(InheritableDescriptors(), before);
  EXPECT_EQ(std::signal(SIGPIPE, handler_before), SIG_DFL);
}

TEST(CGuest, TheLockStaysWhenTheHostReadsItsFile) {
  const Directory directory;
  const std::string path = std::string(directory.path()) + "/.lock";
  slipstream_replicas* const replicas = OpenIn(directory.path(), 1);
  EXPECT_TRUE(std::ifstream(path).is_open());
  // As Kafka and earlier releases lock it.
  EXPECT_EQ(InChild([&] { return ::lockf(::open(path.c_str(), O_RDWR), F_TLOCK, 0) == 0 ? 0 : errno; }), EAGAIN);
  slipstream_replicas_free(replicas);
}

TEST(CGuest, AChildOfForkIsRefusedAndHarmsNothing) {
  const Broker broker;
  broker.Become(StateOf({1, {1}}));
  const auto use = [&] {
    const bool is_refused = slipstream_replicas_stop(broker.handle, &kOrders, nullptr) == SLIPSTREAM_REFUSED &&
                            slipstream_replicas_close(broker.handle, nullptr) == SLIPSTREAM_REFUSED;
    slipstream_replicas_free(broker.handle);
    return is_refused ? 0 : 1;
  };
  EXPECT_EQ(InChild(use), 0);
  EXPECT_EQ(broker.Append(BatchOf({"a"}))->code, SLIPSTREAM_OK);
}

TEST(CGuest, AChildOfForkKeepsNeitherPortNorLogDir) {
  const Directory directory;
  slipstream_replicas* const replicas = OpenIn(directory.path(), 1, "", "localhost:0");
  const char* text = nullptr;
  MUST(slipstream_replicas_address(replicas, &text, &error));
  const std::string address = text;
  EXPECT_THAT(address, ::testing::StartsWith("localhost:"));
  const pid_t child = ::fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    for (;;) ::pause();
  }
  slipstream_replicas_free(replicas);
  EXPECT_NO_THROW(slipstream_replicas_free(OpenIn(directory.path(), 1, "", address.c_str())));
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
}

slipstream_replicas* open_at_exit[2];

void HandOverAtExit() {
  slipstream_state state = StateOf({2, {1, 2}});
  state.leader = 2;
  state.leader_epoch = state.partition_epoch = 1;
  for (slipstream_replicas* replicas : open_at_exit)
    MUST(slipstream_replicas_become(replicas, &state, 1, nullptr, &error));
}

// Ends while appends are on their way over TLS, and from `way` 2 on during new handshakes.
[[noreturn]] void ExitWithOpenHandles(const std::string& directory, int way) {
  // The handlers run in reverse order, and after the destructors of what the library creates from now on.
  std::atexit([] { std::this_thread::sleep_for(std::chrono::milliseconds(20)); });
  if (way % 2 == 1) std::atexit([] { std::ranges::for_each(open_at_exit, slipstream_replicas_free); });
  if (way >= 2) std::atexit(HandOverAtExit);
  const std::string properties = "security.protocol=SSL\nssl.truststore.location=" + directory +
                                 "/ca.pem\nssl.keystore.location=" + directory + "/both.pem";
  for (const int32_t id : {1, 2})
    open_at_exit[id - 1] = OpenIn(directory + "/" + std::to_string(10 * way + id), id, properties);
  const slipstream_state state = StateOf({2, {1, 2}});
  for (const int32_t id : {1, 2}) {
    const char* other = nullptr;
    MUST(slipstream_replicas_address(open_at_exit[2 - id], &other, &error));
    MUST(slipstream_replicas_set_broker(open_at_exit[id - 1], 3 - id, other, &error));
    MUST(slipstream_replicas_become(open_at_exit[id - 1], &state, 1, nullptr, &error));
  }
  const Bytes batch = BatchOf({std::string(10'000, 'v')});
  const slipstream_append_request request = {.size = sizeof request, .partition = kOrders, .timeout_ms = kPatienceMs};
  for (int i = 0; i < 200; ++i)
    MUST(slipstream_replicas_append(open_at_exit[0], &request, batch.data(), batch.size(), nullptr, &error));
  for (bool is_replicated = false; !is_replicated;) {
    slipstream_event* polled = nullptr;
    size_t count = 0;
    MUST(slipstream_replicas_poll(open_at_exit[0], &polled, 1, -1, &count, &error));
    const Owned<slipstream_event> event(polled);
    MUST(event->code);
    is_replicated = event->kind == SLIPSTREAM_EVENT_APPENDED;
  }
  std::exit(0);  // NOLINT(concurrency-mt-unsafe)
}

// For 500 exits: --gtest_repeat=125.
TEST(CGuest, AProcessMayExitWithOpenHandles) {
  // NOLINTBEGIN(concurrency-mt-unsafe)
  ::testing::FLAGS_gtest_death_test_style = "threadsafe";  // each child runs this test again, up to its own exit
  constexpr char kVariable[] = "SLIPSTREAM_TEST_EXITS";
  std::optional<Directory> own;
  if (std::getenv(kVariable) == nullptr) {
    ::setenv(kVariable, own.emplace().path(), 1);
    // The children exit without closing their handles, so nobody joins the threads. Races are still reported.
    const char* const options = std::getenv("TSAN_OPTIONS");
    ::setenv("TSAN_OPTIONS", (std::string(options == nullptr ? "" : options) + " report_thread_leaks=0").c_str(), 1);
    ASSERT_EQ(
        std::system("cd \"$SLIPSTREAM_TEST_EXITS\" && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
                    "-nodes -keyout key.pem -out ca.pem -subj /CN=broker -addext subjectAltName=IP:127.0.0.1 "
                    "2> /dev/null && cat ca.pem key.pem > both.pem"),
        0);
  }
  for (int way = 0; way < 4; ++way)
    EXPECT_EXIT(ExitWithOpenHandles(std::getenv(kVariable), way), ::testing::ExitedWithCode(0), "") << way;
  ::unsetenv(kVariable);
  // NOLINTEND(concurrency-mt-unsafe)
}

}  // namespace
}  // namespace slipstream::c_test
