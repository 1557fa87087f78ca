// The controller for brokers that each run a Member (member.h). It makes all decisions. You supply a store, a transport
// and the time: it has no thread, clock, socket or file. In the library of replicas.h.
//
//   Check(Cluster::Load({.cluster_id = "my-cluster"}, store.ReadAll(), cluster));
//   for (;;) {
//     for (const auto& [peer, report] : transport.Receive(100ms)) (void)cluster->OnReport(peer, report);
//     Check(cluster->TakeChange(Now(), pieces));
//     for (const Cluster::Piece& piece : pieces) Check(store.Append(piece));
//     Check(cluster->OnStored(Now(), replies));
//     for (const Cluster::Reply& reply : replies) transport.Send(reply.peer, reply.bytes);
//   }
//
// The transport may lose, delay, reorder and repeat messages. It must authenticate its peers.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "slipstream/cluster/view.h"

namespace slipstream {
struct ClusterEngine;
}

namespace slipstream::controller {

// Any thread may call its functions. Errors are returned, nothing is thrown. A call that fails changes nothing, except
// with kFailed (no memory): then drop this Cluster.
class Cluster final : public View {
 public:
  using Time = std::chrono::steady_clock::time_point;  // only differences count

  struct Options {
    std::string cluster_id;                            // as in Replicas::Options
    std::chrono::milliseconds session_timeout{6'000};  // a broker that is silent for longer is dead; at least 10 ms
    // The defaults that the brokers' properties set, by the names of topic settings. For checks and descriptions only.
    Settings topic_defaults = {};
    size_t piece_bytes_max = size_t{512} << 10;  // 128 bytes to 512 KiB
  };

  // The store is a list of numbered pieces. To append one, do this atomically and durably: check that the last number
  // in the store is `number` - 1 (0 if it is empty), and add the piece. That check stops a controller that was
  // replaced.
  struct Piece {
    int64_t number = 0;
    Bytes bytes;
    int64_t keep_from = 0;  // once this piece is stored, those with lower numbers may be deleted, now or later
  };
  struct Reply {
    uint64_t peer = 0;   // as passed to OnReport with that member's last report
    int32_t broker = 0;  // its id
    Bytes bytes;         // for Member::Apply
  };

  struct NewTopic {
    std::string name;
    int32_t partitions = 1;           // 1 to 10,000
    int16_t replication_factor = -1;  // -1: 3
    Settings settings = {};
    // The brokers of each partition, the preferred leader first. If there are any, they replace the two numbers.
    std::vector<std::vector<int32_t>> replicas = {};
    bool validate_only = false;
  };
  using SettingChanges = std::map<std::string, std::optional<std::string>>;  // nullopt: back to the default
  enum class Election {
    kPreferred,  // the first replica leads, if it is alive and in sync
    // A partition without a leader gets the best live replica. A leader that has warned that no follower reaches it
    // gives way to a live eligible replica. Both may lose acknowledged records.
    kUnclean,
  };

  struct Adoption {
    std::vector<int32_t> brokers;  // whose logs count
    // For a topic whose logs have several topic ids, or may have forked: a broker that has the right ones. The other
    // logs are set aside. The key "orders:0" chooses for one partition.
    std::map<std::string, int32_t> topics_from = {};
    bool validate_only = false;  // only shows the result, and stops no broker
  };
  struct Adopted {
    Replicas::Partition partition;
    Replicas::TopicId topic_id{};
    std::vector<int32_t> replicas;
    int32_t most_complete = -1;      // the broker whose log will lead; -1: none has a log, so it begins empty
    int64_t log_end = 0;             // of that log
    std::vector<int32_t> set_aside;  // brokers whose log is of another topic, or may have forked from that log
  };

  // Continues from the bytes of all pieces in the store, in the order of their numbers; without any, begins a cluster.
  // Call it only while you hold the lock or lease that makes this process the controller. The first change has a higher
  // controller epoch. kRefused: the pieces are of another cluster or a newer release. kFailed: one is damaged or
  // missing.
  static Status Load(const Options& options, const std::vector<Bytes>& pieces, std::unique_ptr<Cluster>& cluster);
  ~Cluster();

  // Takes a member's report. `peer`: any number that tells you where to reply, such as a connection's. Each report
  // gets a reply, unless a later one of its member has arrived. kInvalidArgument: the bytes are no report.
  Status OnReport(uint64_t peer, std::span<const std::byte> report);
  // Declares a broker dead without waiting for its session_timeout: its port refuses connections, so its process has
  // ended. A wrong call costs an election, and no records; for each process only the first counts. `was_open`: you have
  // reached that port before. Otherwise only a broker that has not reported since Load is declared dead.
  Status OnPortRefuses(int32_t broker, bool was_open);

  // These take effect with the next change: confirm them to a client once that is stored. Status::kafka_error is the
  // code for Kafka's response. After Load, placing partitions is kUnavailable until all brokers have reported or are
  // dead.
  // CreateTopic is kUnavailable while fewer brokers are alive than the topic gets replicas. kInvalidArgument: it would
  // have fewer replicas than a min.insync.replicas that you have set, for the topic or for a broker.
  Status CreateTopic(const NewTopic& topic);
  Status AlterTopic(const std::string& topic, const SettingChanges& changes);  // keeps the settings that are not named
  Status WidenTopic(const std::string& topic, int32_t partitions);             // to that many in all
  // The name is free again once the live brokers with a replica have deleted it. Until then CreateTopic is
  // kUnavailable. A dead broker deletes its logs when it returns.
  Status DeleteTopic(const std::string& topic);
  // Gives a partition other replicas, the preferred leader first; none: cancels that. The old ones are deleted once the
  // new ones are in sync. `throttle`: the bytes per second that a broker sends, and fetches, for all its throttled
  // reassignments together; the highest counts. -1: no limit. Call it again to change the throttle.
  Status Reassign(const Replicas::Partition& partition, const std::vector<int32_t>& replicas, int64_t throttle = -1);
  // kStale: no election is needed. kUnavailable: no such replica can lead now.
  Status Elect(const Replicas::Partition& partition, Election election);
  // Replaces all topics by the logs that these brokers have: for a store that is lost or older than the logs, and for
  // logs that your own controller has written. The brokers stop leading, and report their logs. Until all have, it is
  // kUnavailable: call it again, at least once in each session_timeout, or they resume. kRefused: see topics_from.
  // It deletes no log. Other brokers set all their logs aside when they return, and copy them again. Each
  // topic gets cleanup.policy=delete, retention.ms=-1, retention.bytes=-1 and, with three replicas, a
  // min.insync.replicas of at least 2. These settings stay until AlterTopic names them.
  Status Adopt(const Adoption& adoption, std::vector<Adopted>& partitions);

  // Declares silent brokers dead, and returns all that has changed since the last call; mostly nothing. Call it after
  // the calls above, and at least ten times in each session_timeout. Append the pieces in their order. If the store
  // refuses one, or the outcome is unknown, drop this Cluster. kRefused: OnStored has not followed the last call.
  Status TakeChange(Time now, std::vector<Piece>& pieces);
  // Call it once those pieces are stored, also if there were none. Returns the replies to send. All other calls may
  // come in between, and belong to the next change. Storing counts as at most a twentieth of a session.
  Status OnStored(Time now, std::vector<Reply>& replies);

  // Returns the lines for the operator since the last call, such as that a broker is dead; at most the last 1,000.
  std::vector<std::string> TakeNotices();
  // Returns true if every live broker has reported that it acts on this version() or a later one.
  bool IsApplied(int64_t version) const;

 private:
  explicit Cluster(std::unique_ptr<ClusterEngine> engine);
  std::unique_ptr<ClusterEngine> engine_;
};

}  // namespace slipstream::controller
