// A part of <slipstream/replicas.h>: the result of a call, and the states of partitions and replicas. Programs name
// these types Replicas::Status, Replicas::State and so on.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace slipstream {

struct ReplicasStates {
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
    kFailed,  // anything else, such as a full disk; or an error inside has ended these Replicas: on_notice reports the
              // cause
  };
  struct [[nodiscard]] Status {
    Code code = Code::kOk;
    std::string message;  // one line; names what is wrong, where, and what to do
    // The error code of Kafka's protocol that a broker sends for this, such as 45 for OUT_OF_ORDER_SEQUENCE_NUMBER. It
    // tells apart what `code` does not. 0 if and only if ok().
    int16_t kafka_error = 0;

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
    TopicId topic_id{};                  // not all 0; each topic has its own, also one that is created again
    std::vector<int32_t> replicas, isr;  // broker ids
    int32_t leader = -1;                 // its broker id; -1: none
    int32_t leader_epoch = 0, partition_epoch = 0;

    // For the functions of controller.h; the controller must store them too. Of the next three Become reads
    // only min_isr: the leader uses it, with a warning, if the topic's min.insync.replicas is lower.
    int32_t min_isr = 1;                      // at most the min.insync.replicas of the topic on any of its brokers
    std::vector<int32_t> eligible = {};       // outside the ISR, but with all acknowledged records
    std::vector<int32_t> last_eligible = {};  // were in the ISR or eligible until they stopped uncleanly
    // While a reassignment adds replicas: how many the partition had before. The leader needs no more in-sync replicas
    // than that, so it takes writes while the new ones catch up. 0: min.insync.replicas is capped at `replicas`.
    int32_t earlier_replicas = 0;
  };

  // A change of the ISR that a leader wants. The controller makes it if the partition has the same topic id and epochs:
  // it sets `isr` and raises partition_epoch.
  struct IsrChange {
    Partition partition;
    int32_t leader_epoch = 0, partition_epoch = 0;
    std::vector<int32_t> isr;
    std::vector<int64_t> broker_epochs = {};  // of each member of `isr`, as SetBrokerEpochs has it; -1: unknown
    TopicId topic_id = {};                    // all 0: it is not checked
  };

  struct Replica {
    enum class Role { kNone, kLeader, kFollower };  // kNone: stopped, or its log dir is offline
    Role role = Role::kNone;
    State state;                         // that Become was given last, with later changes of the ISR
    int64_t log_start = 0, log_end = 0;  // the first offset, and the one after the last
    int64_t high_watermark = 0;          // all in-sync replicas have the records below
    // On the leader: the log end of each follower, by broker id; -1: it has not fetched yet.
    std::map<int32_t, int64_t> followers = {};
    // Why it has failed, as in Event; "": it has not. With "missed-tombstones" it works, but may keep deleted keys.
    // With "damaged-records" it works too, but cannot serve some old offsets until it is repaired.
    std::string_view trouble = "";
  };

  // A partition in the log dirs.
  struct Stored {
    Partition partition;
    TopicId topic_id{};         // all 0: it has none yet, and takes that of its first state
    int32_t leader_epoch = -1;  // of its last record; -1: it has none
    int64_t log_start = 0, log_end = 0, high_watermark = 0;
    uint64_t bytes = 0;
    std::filesystem::path log_dir;
    std::map<int32_t, int64_t> epoch_starts = {};  // the first offset of each leader epoch
  };
};

}  // namespace slipstream
