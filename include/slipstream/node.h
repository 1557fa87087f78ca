// One node of a replicated service: its logs and tables, a controller that stands by, and the transport to the other
// nodes. Every call works on every node. In the library of replicas.h; docs/develop/node.md has more.
//
//   Check(Node::Open({.id = 1, .directory = "/data", .listen = "a:9101", .tls = files, .etcd = {urls}}, node));
//   Check(node->CreateTable("accounts"));
//   Check(node->Update({"accounts"}, [](Node::Transaction& tx) {
//     tx.Put("a", tx.Get("b").value_or("0"));
//     return Node::Status();
//   }));
//
// This header needs the standard library only. Errors are returned, nothing is thrown.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "slipstream/cluster.h"
#include "slipstream/table.h"

namespace slipstream {

namespace node {
class NodeEngine;
class TransactionState;
}  // namespace node

// Any thread may call its functions. A call finds the leader or the controller, and tries again until its timeout.
// These results of a write say what has happened:
//
//   kOk                 it is stored, once
//   kTimeout            it may be stored, now or later, but once at most
//   any other           it is not stored. kUnavailable: the timeout has passed, or 64 MiB of calls are waiting
//
// A function with a `done` returns at once, and calls it exactly once: on the node's thread, or after Close on the
// caller's. It must neither wait nor throw, and may call the functions that have a `done`. A node that runs out of
// memory on its own threads ends the process.
class Node final {
 public:
  using Status = Replicas::Status;
  using Partition = Replicas::Partition;
  using Cluster = controller::Cluster;
  using Timeout = std::chrono::milliseconds;
  static constexpr Timeout kTimeout{30'000};

  // PEM files. A new connection uses what they hold then.
  struct Tls {
    std::filesystem::path ca = {}, certificate = {}, key = {};
  };
  struct Etcd {
    std::vector<std::string> urls = {};  // of its members, such as "https://etcd-1:2379"
    Tls tls = {};                        // without a `ca`, those of the system count
    std::string user = {}, password = {};
  };
  struct Options {
    int32_t id = 0;                   // unique in the cluster
    std::filesystem::path directory;  // created when absent
    std::string listen;               // "HOST:PORT", where the other nodes reach this one
    // Each node shows its certificate, and trusts all that the CA has signed. Without it, `listen` must be on
    // loopback, or the properties must have security.protocol=PLAINTEXT.
    Tls tls = {};

    // Where the controller's state is. With neither of the two, this node is a cluster of one.
    Etcd etcd = {};               // any node can be the controller, so the cluster survives the loss of any
    std::string controller = {};  // "ID@HOST:PORT" of the one node that keeps it in its directory

    std::string cluster_id = "slipstream";                      // clusters that share an etcd need different ones
    std::map<std::string, std::string> properties = {};         // as in Replicas::Options
    std::function<void(const Replicas::Event&)> on_event = {};  // likewise
    std::string client_address = {}, rack = {};                 // as in Member::Options
    Table::Backend table_backend = {};
    // A node that is silent for longer counts as dead. One whose process has ended does so at once.
    std::chrono::milliseconds session_timeout{6'000};

    // For a server of Kafka's protocol on replicas(); as in Replicas::Options and Member::Options.
    std::function<void(const std::vector<Partition>&)> on_readable = {};
    std::function<void(const Replicas::TransactionCheck&)> on_transaction_check = {};
    std::function<void(const std::vector<Replicas::State>&)> on_change = {};
  };

  // Opens the directory, and listens. Does not wait for other nodes.
  static Status Open(const Options& options, std::unique_ptr<Node>& node);
  // Copies the controller's state from `directory` into `etcd`, which must have none. Call it for the node that has
  // the state, while that is stopped. It may be repeated after an error.
  static Status MoveToEtcd(const Options& options);
  // Lets other nodes lead, and closes everything. Calls that still wait after 2 seconds fail.
  Status Close();
  ~Node();  // calls Close, if that was not called

  // These create a topic of one partition unless it exists, and wait until it has a leader. It gets three replicas, so
  // they wait for three nodes; in a cluster of one it gets one. A table is a topic with cleanup.policy=compact.
  // kRefused: the name is that of the other kind.
  Status CreateLog(const std::string& name, Timeout timeout = kTimeout);
  Status CreateTable(const std::string& name, Timeout timeout = kTimeout);

  // ---- Logs. They also work with tables, where a record without a value deletes its key. ----

  struct Record {
    Partition partition;
    std::optional<std::string_view> key = {}, value = {};  // any bytes, copied before Append returns; nullopt: null
    int64_t timestamp = -1;                                // milliseconds since 1970; -1: now
    std::vector<Replicas::RecordRequest::Header> headers = {};
    Timeout timeout = kTimeout;
  };
  // The records of a partition keep the order of the calls, except for those that end with kTimeout.
  void Append(const Record& record, std::function<void(const Status& status, int64_t offset)> done);
  Status Append(const Record& record, int64_t& offset);

  struct ReadRequest {
    Partition partition;
    int64_t offset = 0;
    size_t bytes_max = 1 << 20;         // the first batch may exceed it; at most 16 MiB count
    std::chrono::milliseconds wait{0};  // for a record at `offset`
    Timeout timeout = kTimeout;         // in addition to `wait`
  };
  // Reads committed records from the leader, for a RecordReader. No batches: there are none yet.
  void Read(const ReadRequest& request, std::function<void(const Status& status, Replicas::Fetched& fetched)> done);
  Status Read(const ReadRequest& request, Replicas::Fetched& fetched);

  // ---- Tables. Each read sees all writes that were acknowledged before the call. ----

  using Value = std::optional<std::string>;  // nullopt: the key has none
  void Get(const Partition& table, std::string_view key, Timeout timeout,
           std::function<void(const Status& status, Value& value)> done);
  Status Get(const Partition& table, std::string_view key, Value& value, Timeout timeout = kTimeout);

  struct KeyRange {
    std::string prefix = {};
    std::string start = {};  // no key is below it. The next page begins at the last key plus '\0'
    int32_t limit = 0;       // the most entries; 0: as many as fit into a page
  };
  struct Page {
    struct Entry {
      std::string key, value;
    };
    std::vector<Entry> entries;  // in the byte order of their keys, all of one state; about 1 MiB at most
    bool has_more = false;
  };
  void Scan(const Partition& table, const KeyRange& range, Timeout timeout,
            std::function<void(const Status& status, Page& page)> done);
  Status Scan(const Partition& table, const KeyRange& range, Page& page, Timeout timeout = kTimeout);

  // Reads and writes keys of one partition. One thread at a time may use it, and the node must outlive it.
  class Transaction final {
   public:
    Transaction(Node& node, const Partition& table, Timeout timeout = kTimeout);  // of all its runs together

    // Sees this run's own writes. Other values may be old, and need not fit together: Commit finds that out. After an
    // error it returns nullopt, and Commit returns the error.
    Value Get(std::string_view key);
    void Get(std::string_view key, std::function<void(const Status& status, Value& value)> done);
    bool TryGet(std::string_view key, Value& value);  // false: it would have to ask another node
    Status status() const;                            // the error of a Get
    void Put(std::string_view key, std::string_view value);
    void Delete(std::string_view key);
    void DropWrites();  // Commit then only confirms the reads

    // Stores all writes at once, if each key that was read still has that value. The writes must fit into a batch of
    // max.message.bytes. kStale: a key has changed. The transaction is then empty, so run it again.
    Status Commit();
    void Commit(std::function<void(const Status& status)> done);

   private:
    std::shared_ptr<node::TransactionState> state_;
  };
  // Runs `body` and commits, until there is no conflict. So `body` must have no other effects. If it returns an
  // error, Update writes nothing, and returns that error once the values that led to it are confirmed.
  Status Update(const Partition& table, const std::function<Status(Transaction&)>& body, Timeout timeout = kTimeout);

  // ---- Administration. Each does what that of Cluster does, and returns once the change is stored. ----

  Status CreateTopic(const Cluster::NewTopic& topic, Timeout timeout = kTimeout);
  Status AlterTopic(const std::string& topic, const Cluster::SettingChanges& changes, Timeout timeout = kTimeout);
  Status WidenTopic(const std::string& topic, int32_t partitions, Timeout timeout = kTimeout);
  Status DeleteTopic(const std::string& topic, Timeout timeout = kTimeout);
  Status Reassign(const Partition& partition, const std::vector<int32_t>& replicas, int64_t throttle = -1,
                  Timeout timeout = kTimeout);
  Status Elect(const Partition& partition, Cluster::Election election, Timeout timeout = kTimeout);
  Status Adopt(const Cluster::Adoption& adoption, std::vector<Cluster::Adopted>& partitions,
               Timeout timeout = kTimeout);
  // Moves all replicas of a node, dead or alive, to another one, and waits until they are there. After the timeout the
  // move continues: call it again to wait. A stopped node without replicas no longer counts in health.
  Status Replace(int32_t old_id, int32_t new_id, Timeout timeout = kTimeout);

  // ---- Monitoring. ----

  struct Health {
    bool is_ready = false;     // this node has joined, and all partitions take writes
    bool may_restart = false;  // any one node may stop now: all replicas are in sync, and all tables serve
    int32_t controller = -1;   // its node; -1: none replies
    // The node whose loss would stop all failovers, since it has the controller's state; -1: that is in etcd.
    int32_t essential_node = -1;
    std::vector<std::string> problems;  // one line each; at most 20
  };
  Health health() const;
  std::string Metrics() const;  // in Prometheus' text format
  const controller::View& cluster() const;
  // This node's own replicas and tables, for reads that may be old. Release a table before the node ends; nullptr:
  // this node has none of that partition.
  const Replicas& replicas() const;
  std::shared_ptr<const Table> table(const Partition& partition) const;
  // For a server that appends its clients' batches itself, as on Member::replicas. Append nothing here to a table that
  // Update changes, since a commit could miss that record.
  Replicas& replicas();

  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

 private:
  explicit Node(std::unique_ptr<node::NodeEngine> engine);
  std::unique_ptr<node::NodeEngine> engine_;
  const int process_;  // a child of fork must leave the engine alone
};

}  // namespace slipstream
