// A part of <slipstream/replicas.h>: what a broker sets, and what its operator sees. Programs name these types
// Replicas::Options, Replicas::Counters and so on.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "slipstream/replicas/requests.h"

namespace slipstream {

struct ReplicasOptions : ReplicasRequests {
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
    std::vector<Offsets> offsets;       // of each: what is truncated, damaged, or missing at its leader; or empty
    // Of a warning or an error: a string literal from docs/operate/troubleshooting.md, such as "disk-full"; or "".
    std::string_view trouble = "";
  };

  struct Options {
    int32_t broker_id = 0;                        // of this broker, unique in the cluster
    std::string cluster_id;                       // the same for all brokers of the cluster
    std::vector<std::filesystem::path> log_dirs;  // created when absent; new partitions are spread over them
    // "HOST:PORT" where followers fetch; port 0: any free one. Beyond loopback it needs the property security.protocol.
    std::string listen;
    // Settings by Kafka's names: {"segment.bytes", "104857600"}. docs/develop/embedding.md says which.
    std::map<std::string, std::string> properties;
    // Called with the changes of the ISR that are wanted now. When the controller has decided, pass its state to
    // Become. A controller that refuses a change raises partition_epoch and leaves the ISR as it is. Until Become the
    // leader counts the larger ISR, and asks again every second.
    std::function<void(const std::vector<IsrChange>&)> on_isr_changes;
    // Called with one line about something that the user should know. If this and on_event are empty, warnings and
    // errors go to stderr.
    std::function<void(const std::string&)> on_notice;
    // Both are called on a thread of their own, one after the other. They may take their time, and call everything but
    // Close and the destructor. These wait for them, so their caller must hold no lock that they take. They must not
    // throw.

    // Called as on_notice, with the same texts; may be empty. With log.level=debug it also gets the debug lines of
    // the whole process, as kInfo with a text that begins with "debug: ".
    std::function<void(const Event&)> on_event = {};
    // Called with the partitions of which Read returns more than before: their high watermark has advanced since the
    // last call. ChooseReadable limits them. Runs on the thread of `done`, see Append; may be empty.
    std::function<void(const std::vector<Partition>&)> on_readable = {};
    // Called before the first batch of a transaction is appended to a partition. Ask the transaction's coordinator, and
    // pass its answer to AnswerCheck, now or later. Runs on the thread of `done`. Empty: transactions are refused.
    std::function<void(const TransactionCheck&)> on_transaction_check = {};

    // True: no thread of Slipstream calls a callback or a `done`. They wait for RunCallbacks.
    bool own_event_loop = false;
    // The partitions are spread over this many threads, 1 to 64, by topic and index. Each serves followers on a port of
    // its own: that of `listen` and the next ones. The brokers of a cluster may have different numbers.
    int32_t leader_threads = 1;

    // Called with all replicas that cannot write, for example on a full, hung or offline disk: when the list changes,
    // and every second while it is not empty. Have the controller pass each to controller::CannotWrite. Once there is
    // room, they fetch again by themselves. Runs on the thread of on_notice; may be empty.
    std::function<void(const std::vector<Partition>&)> on_unwritable = {};
  };

  // Bytes per second for replicas that are not in sync (KIP-73); -1: no limit. They hold for the replicas that a
  // topic's leader.replication.throttled.replicas and follower.replication.throttled.replicas name, see Configure.
  struct Quotas {
    int64_t leader = -1;    // what this broker sends, on all leader_threads together
    int64_t follower = -1;  // what it fetches
  };

  struct Counters {
    // Since Open. AppendAll and ReadAll count as one call for each request.
    uint64_t appends = 0, appended_bytes = 0;  // calls of Append and AppendRecord that succeeded, and their batches
    uint64_t failed_appends = 0;
    uint64_t reads = 0, read_bytes = 0, failed_reads = 0;  // likewise, of Read
    uint64_t replication_bytes_in = 0;                     // fetched from leaders
    uint64_t replication_bytes_out = 0;                    // sent to followers
    uint64_t isr_shrinks = 0, isr_expansions = 0;          // of the partitions that this broker leads
    // Now.
    uint64_t leaders = 0, followers = 0;  // replicas with that role
    uint64_t under_replicated = 0;        // led partitions with a replica outside the ISR
    uint64_t under_min_isr = 0;           // led partitions that refuse Acks::kAll
    uint64_t failed_replicas = 0;         // their log cannot be used, or they cannot follow their leader
    uint64_t follower_lag_max = 0;        // in offsets: of the followed replica that is furthest behind
    uint64_t waiting_appends = 0, waiting_reads = 0;
    // Of a Member. An outage begins when no controller has replied for its session_timeout.
    uint64_t controller_outages = 0;  // since Open
    uint64_t without_controller = 0;  // 1 during an outage
  };
};

}  // namespace slipstream
