// Leads and follows topic-partitions for a broker that embeds Slipstream. The broker's controller decides who leads;
// this does the rest: appends, replicates, keeps the high watermark, and proposes changes of the in-sync replicas
// (ISR).
//
//   slipstream::Replicas::Options options;
//   options.broker_id = 1;
//   options.cluster_id = "my-cluster";
//   options.log_dirs = {"/data/1"};
//   options.listen = "127.0.0.1:9101";
//   options.on_isr_changes = [](const auto& changes) { AskController(changes); };
//   std::unique_ptr<slipstream::Replicas> replicas;
//   if (auto status = slipstream::Replicas::Open(options, replicas); !status.ok()) return Fail(status.message);
//   // Leader or follower, as the controller has decided:
//   if (auto status = replicas->Become(state); !status.ok()) return Fail(status.message);
//
// This header needs the standard library only. Errors are returned, nothing is thrown.
// docs/develop/embedding.md has more.
// It is long because it is the whole interface of a broker: every type that a call takes or returns is in it.
#pragma once

#include <array>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace slipstream {

// The replicas of one broker. Several threads may call its functions at the same time.
class Replicas final {
 public:
  enum class Code {
    kOk,
    kInvalidArgument,  // an option, a state or a batch is wrong; the message says how
    kUnavailable,      // for now: a log dir is offline, or a partition changes its leader
    kRefused,    // the log dirs belong to another cluster, broker or process; or a callback must not make the call
    kNotFound,   // this broker has no such replica
    kNotLeader,  // it has one, but does not lead the partition
    kStale,      // the state is older than the one that this broker has, or than its log
    kNotEnoughReplicas,  // the ISR is smaller than min.insync.replicas; nothing was appended
    kOutOfRange,         // before the log start, or beyond the log end
    kTimeout,            // the batch is in this log, but not yet in those of all in-sync replicas
    kClosed,             // Close was called
    kFailed,  // anything else, such as a full disk; or an error inside has ended these Replicas: on_notice was told
  };
  struct [[nodiscard]] Status {
    Code code = Code::kOk;
    std::string message;  // one line; names what is wrong, where, and what to do

    bool ok() const { return code == Code::kOk; }
  };

  struct Partition {
    std::string topic;
    int32_t index = 0;
    auto operator<=>(const Partition&) const = default;
  };
  using TopicId = std::array<uint8_t, 16>;

  // A partition as the controller has it. The controller raises partition_epoch with every change, and leader_epoch
  // with each new leader. A broker that has died may have lost its newest records: it leaves the ISR, and if it is to
  // lead again, that is a new leader epoch. When it starts again, raise both epochs even if it was not in the ISR:
  // otherwise a late fetch of its old process, or a change that the leader has asked for, can get it into the ISR.
  struct State {
    Partition partition;
    TopicId topic_id{};                  // not all 0; a topic that is created again gets another one
    std::vector<int32_t> replicas, isr;  // broker ids
    int32_t leader = -1;                 // its broker id; -1: none
    int32_t leader_epoch = 0, partition_epoch = 0;

    // For the functions of controller.h; the controller must store them too. Become ignores them.
    int32_t min_isr = 1;                      // at most the min.insync.replicas of the topic on any of its brokers
    std::vector<int32_t> eligible = {};       // outside the ISR, but with all acknowledged records
    std::vector<int32_t> last_eligible = {};  // were in the ISR or eligible until they stopped uncleanly
  };

  // A change of the ISR that a leader wants. The controller makes it if it has the same two epochs for the partition:
  // it sets `isr` and raises partition_epoch.
  struct IsrChange {
    Partition partition;
    int32_t leader_epoch = 0, partition_epoch = 0;
    std::vector<int32_t> isr;
    std::vector<int64_t> broker_epochs = {};  // of each member of `isr`, as SetBrokerEpochs has it; -1: unknown
  };

  // What happened, for a log file and for programs.
  struct Event {
    enum class Severity {
      kInfo,
      kWarning,  // something does not work for now, but nobody needs to act yet
      kError,    // somebody has to act
    };
    // From `from` up to, but not including, `to`.
    struct Offsets {
      int64_t from = 0, to = 0;
    };
    Severity severity = Severity::kInfo;
    std::string text;                   // one line
    std::vector<Partition> partitions;  // empty: the event is not about single partitions
    std::vector<Offsets> offsets;       // of each of them: what was truncated, or is missing at its leader; or empty
  };

  struct Options {
    int32_t broker_id = 0;                        // of this broker, unique in the cluster
    std::string cluster_id;                       // the same for all brokers of the cluster
    std::vector<std::filesystem::path> log_dirs;  // created when absent; new partitions are spread over them
    std::string listen;                           // "IP:PORT" where followers fetch; port 0: any free one
    // Settings by Kafka's names: {"min.insync.replicas", "2"}. docs/develop/embedding.md says which.
    std::map<std::string, std::string> properties;
    // Called with the changes of the ISR that are wanted now. When the controller has decided, pass its state to
    // Become. A controller that refuses a change raises partition_epoch and leaves the ISR as it is. Until Become the
    // leader counts the larger ISR, and asks again every second.
    std::function<void(const std::vector<IsrChange>&)> on_isr_changes;
    // Called with one line about something that the user should know; may be empty.
    std::function<void(const std::string&)> on_notice;
    // Both are called on a thread of their own, one after the other. They may take their time, and call everything but
    // Close and the destructor. These wait for them, so their caller must hold no lock that they take. They must not
    // throw.

    // Called as on_notice, with the same texts; may be empty.
    std::function<void(const Event&)> on_event = {};
    // Called with the partitions of which Read returns more than before: their high watermark has advanced since the
    // last call. Runs on the thread of `done`, see Append; may be empty.
    std::function<void(const std::vector<Partition>&)> on_readable = {};
  };

  // Opens the log dirs and listens. Leads and follows nothing before Become.
  static Status Open(const Options& options, std::unique_ptr<Replicas>& replicas);
  // Close, if that was not called.
  ~Replicas();
  Replicas(const Replicas&) = delete;
  Replicas& operator=(const Replicas&) = delete;

  std::string address() const;  // where followers fetch, with the real port
  // Says where other brokers' Replicas listen, by broker id. Brokers that are not named keep their address.
  Status SetBrokers(const std::map<int32_t, std::string>& addresses);

  // A broker epoch names one process of a broker: the controller gives a higher one to each that starts.
  // Returns the epoch that the last process had when it closed these log dirs. -1: it had none or did not close them,
  // or a log dir or log is missing or new. Pass it to the controller, which then knows whether records may be lost.
  int64_t clean_stop_epoch() const;
  // Sets the epoch of this process, before the first Become. Its fetches carry it, and Close writes it to the log dirs.
  // kInvalidArgument: it is below 0. kStale: it is below that of an earlier call.
  Status SetBrokerEpoch(int64_t epoch);
  // Sets the epochs of other brokers, by broker id; never lowers one. As a leader this broker then does not count the
  // fetches of a process that was replaced.
  Status SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs);

  // Becomes the leader or a follower of a partition, and returns when it is one. Creates the log if there is none. A
  // follower truncates what its leader does not have. kStale: this broker has a newer state already.
  Status Become(const State& state);
  // As Become, for many partitions at once. Returns a status for each; one that fails does not stop the others.
  std::vector<Status> BecomeAll(const std::vector<State>& states);
  // Neither leads nor follows the partition any more, but keeps its log.
  Status Stop(const Partition& partition);
  // Stops, and deletes the log.
  Status Delete(const Partition& partition);

  enum class Acks {
    kLeader,  // return when the batch is in this log
    kAll,     // return when all in-sync replicas have it: it then survives the loss of this broker
  };
  // Appends a record batch, as a producer sends it in Kafka's format (magic 2). Writes its offsets and leader epoch
  // into `batch`, which then has the bytes of the log. `offset`: of the first record. A batch that an idempotent
  // producer sends again is not appended again.
  Status Append(const Partition& partition, std::span<std::byte> batch, Acks acks, std::chrono::milliseconds timeout,
                int64_t& offset);
  // As above, but returns at once and calls `done` with the result later. `batch` must stay as it is until then. `done`
  // is called on a thread of its own, one append after the other. It may call everything but Close and the destructor,
  // and must not throw. It may be empty.
  void Append(const Partition& partition, std::span<std::byte> batch, Acks acks, std::chrono::milliseconds timeout,
              std::function<void(const Status& status, int64_t offset)> done);

  // Record batches, as the leader's log has them.
  struct Records {
    std::vector<std::byte> batches;  // whole batches; the first may begin below the offset that was asked for
    int64_t next_offset = 0;         // where to read on
  };
  // Reads from the batch that holds `offset` on, up to the high watermark: `bytes_max` at most, but at least one batch.
  // No batches: there are no newer records yet. Also works while this broker only follows the partition.
  Status Read(const Partition& partition, int64_t offset, size_t bytes_max, Records& records) const;
  // As above, but returns at once. Waits until there are `bytes_min` bytes, `wait` at most, and then calls `done`,
  // which may take the records. Waiting costs no CPU time. `done` runs on the same thread as that of Append.
  void Read(const Partition& partition, int64_t offset, size_t bytes_min, size_t bytes_max,
            std::chrono::milliseconds wait, std::function<void(const Status& status, Records& records)> done) const;
  // Finds the first record at or after `timestamp`, in milliseconds since 1970. Without one, `offset` is the high
  // watermark: the next record gets it.
  Status FindOffset(const Partition& partition, int64_t timestamp, int64_t& offset) const;

  // Gives a topic settings of its own, by Kafka's names: {"retention.ms", "3600000"}. They replace those of the last
  // call, and are not stored: call it after Open, before Become. kInvalidArgument: nothing has changed.
  Status Configure(const std::string& topic, const std::map<std::string, std::string>& properties);
  // Deletes the records below `offset`, on the leader. The followers delete them with their next fetches.
  Status DeleteRecords(const Partition& partition, int64_t offset);

  struct Replica {
    enum class Role { kNone, kLeader, kFollower };  // kNone: stopped, or its log dir is offline
    Role role = Role::kNone;
    State state;                         // that Become was given last, with later changes of the ISR
    int64_t log_start = 0, log_end = 0;  // the first offset, and the one after the last
    int64_t high_watermark = 0;          // all in-sync replicas have the records below
    // On the leader: the log end of each follower, by broker id; -1: it has not fetched yet.
    std::map<int32_t, int64_t> followers = {};
  };
  // Returns all replicas that Become has named, by partition; empty after Close.
  std::vector<Replica> replicas() const;

  // A partition in the log dirs.
  struct Stored {
    Partition partition;
    TopicId topic_id{};
    int32_t leader_epoch = -1;  // of its last record; -1: it has none
    int64_t log_start = 0, log_end = 0, high_watermark = 0;
    uint64_t bytes = 0;
    std::filesystem::path log_dir;
    std::map<int32_t, int64_t> epoch_starts = {};  // the first offset of each leader epoch
  };
  // Returns what the log dirs hold, by partition, also what Become has not named since Open. Asks for one partition
  // after the other, so do not call it every second if there are thousands.
  std::vector<Stored> stored() const;

  struct Record {
    std::optional<std::string> key = {}, value = {};
    int64_t timestamp = -1;  // milliseconds since 1970; -1: now
  };
  // Returns a batch for Append with records of the broker's own. Without records it is empty, and Append refuses it.
  static std::vector<std::byte> MakeBatch(const std::vector<Record>& records);

  // Stops leading and following, writes the checkpoints and closes the logs; the log dirs are then free. Give what this
  // broker leads to others first.
  Status Close();

 private:
  class Engine;
  explicit Replicas(std::unique_ptr<Engine> engine);
  Status StopOne(const Partition& partition, bool delete_log);
  const std::unique_ptr<Engine> engine_;
};

}  // namespace slipstream
