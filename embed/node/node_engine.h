// Implements slipstream::Node: puts the parts together, and starts and stops them. README.md has the picture.
#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>

#include "embed/node/calls/appender.h"
#include "embed/node/controller/controller_link.h"
#include "embed/node/controller/standby_controller.h"
#include "embed/node/leader/leader_service.h"

namespace slipstream::node {

// In a node's directory.
inline constexpr char kLogFolder[] = "log", kTablesFolder[] = "tables", kControllerFolder[] = "controller";

// Any thread may call the public functions. Most mean what those of Node do.
class NodeEngine {
 public:
  using Work = std::function<asio::awaitable<Response>(Caller&)>;
  using Done = std::function<void(Response&)>;

  NodeEngine() = default;
  ~NodeEngine() { (void)Close(); }
  Status Open(const Node::Options& options);  // once
  Status Close();

  // Runs `work` on the node's thread, and counts it. `bytes`: what it holds while it waits.
  void Start(CallTimes CallFigures::*times, size_t bytes, Work work, Done done);
  void Report(Response response, Done done);  // for a call that has ended already
  // Calls `start(end)`, and waits until that has called `end(status)`.
  Status Wait(const std::function<void(std::function<void(const Status&)> end)>& start);

  void Append(const Node::Record& record, RecordPack::Done done);
  void Read(const Node::ReadRequest& request, Done done);
  void Get(const Replicas::Partition& table, std::string_view key, Time deadline,
           std::function<void(const Status&, Node::Value&)> done);
  void Scan(const Replicas::Partition& table, const Node::KeyRange& range, Time deadline, Done done);
  Response Administer(Order order, Time deadline);  // waits
  Status Create(const std::string& name, bool is_table, Time deadline);
  uint64_t NewTransactionId() { return ++last_transaction_; }
  std::shared_ptr<Table> FindTable(const Replicas::Partition& partition) const { return tables_->Find(partition); }

  Node::Health health();  // in node_monitoring.cc
  std::string Metrics();  // likewise
  const controller::View& cluster() const { return *view_; }
  Replicas& replicas() { return member_->replicas(); }

 private:
  struct MemberView final : controller::View {
    explicit MemberView(const ViewSource& source) : View(source) {}
  };

  absl::StatusOr<std::unique_ptr<ControllerStore>> ChooseStore(const Node::Options& options);
  void Serve(Request request, Respond respond);
  asio::awaitable<void> Run(CallTimes& times, Time began_at, size_t bytes, Work work, Done done);
  bool WaitUntil(Time deadline, const std::function<bool()>& condition) const;  // false also after Close
  void Notice(NoticeSeverity severity, std::string text);

  BrokerId self_;
  std::string cluster_id_;
  int32_t essential_node_ = -1;
  bool is_alone_ = false;
  std::atomic<uint64_t> last_transaction_{Uuid::Random().low >> 1};
  CallFigures figures_;
  Whereabouts whereabouts_;

  // Each part uses only those above it, or runs until Close has stopped it.
  std::unique_ptr<MemberEngine> member_;
  std::optional<MemberView> view_;
  std::optional<TableKeeper> tables_;
  LoopThread thread_;  // of the calls, of those that it serves as a leader, and of each `done`
  std::optional<LeaderService> leader_;
  std::optional<Caller> caller_;
  std::optional<Appender> appender_;
  std::optional<ControllerLink> link_;
  std::optional<StandbyController> controller_;  // nullopt: another node's directory has the state

  std::mutex close_mutex_;
  std::atomic<bool> is_running_{false};
};

}  // namespace slipstream::node
