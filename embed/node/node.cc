// The public functions: each passes its work to the engine.
#include "slipstream/node.h"

#include <absl/strings/str_cat.h>
#include <unistd.h>

#include <utility>

#include "embed/node/calls/transaction_state.h"
#include "embed/node/node_engine.h"
#include "embed/replicas/without_exceptions.h"
#include "log/base/status.h"
#include "log/dir/directory_lock.h"

namespace slipstream {
namespace {

using node::DeadlineAfter;

// Calls `start(done)`, and waits until `done` has a result.
template <class Result>
Node::Status WaitForResult(node::NodeEngine& engine, Result& result, const auto& start) {
  return engine.Wait([&](const auto& end) {
    start([&result, end](const Node::Status& status, auto&& value) {
      result = std::move(value);  // NOLINT(bugprone-move-forwarding-reference): each `done` may take its value
      end(status);
    });
  });
}

absl::Status MoveStateToEtcd(const Node::Options& options) {
  const std::filesystem::path folder = options.directory / node::kControllerFolder;
  if (!SystemFileIo().Exists(folder)) return absl::NotFoundError(absl::StrCat(folder.native(), " does not exist"));
  SLIP_ASSIGN_OR_RETURN(const auto lock, DirectoryLock::Acquire(SystemFileIo(), options.directory / node::kLogFolder));
  SLIP_ASSIGN_OR_RETURN(const std::vector<Node::Cluster::Piece> pieces, node::ReadPieceFiles(folder));
  if (pieces.empty()) return absl::NotFoundError(absl::StrCat(folder.native(), " has no controller's state"));

  // Nothing is copied that is damaged, or of another cluster.
  std::vector<node::Bytes> bytes;
  for (const Node::Cluster::Piece& piece : pieces) bytes.push_back(piece.bytes);
  std::unique_ptr<Node::Cluster> cluster;
  if (const Node::Status loaded = Node::Cluster::Load({options.cluster_id}, bytes, cluster); !loaded.ok())
    return absl::FailedPreconditionError(loaded.message);

  SLIP_RETURN_IF_ERROR(node::CopyIntoEtcd(options.etcd, options.cluster_id, pieces));
  SLIP_RETURN_IF_ERROR(SystemFileIo().Rename(folder, absl::StrCat(folder.native(), "-moved-to-etcd")));
  return SystemFileIo().SyncDirectory(options.directory);
}

}  // namespace

Node::Status Node::Open(const Options& options, std::unique_ptr<Node>& node) {
  return WithoutExceptions([&] {
    auto engine = std::make_unique<node::NodeEngine>();
    if (Status opened = engine->Open(options); !opened.ok()) return opened;
    node.reset(new Node(std::move(engine)));
    return Status();
  });
}

Node::Status Node::MoveToEtcd(const Options& options) {
  return WithoutExceptions([&] { return ToStatus(MoveStateToEtcd(options)); });
}

Node::Node(std::unique_ptr<node::NodeEngine> engine) : engine_(std::move(engine)), process_(::getpid()) {}

Node::~Node() {
  (void)Close();                                  // first, because callbacks may still use this
  if (process_ != ::getpid()) engine_.release();  // NOLINT(bugprone-unused-return-value): its threads are not here
}

Node::Status Node::Close() {
  if (process_ != ::getpid()) return node::Failure(node::Code::kRefused, "a child of fork may not call Close");
  return WithoutExceptions([&] { return engine_->Close(); });
}

Node::Status Node::CreateLog(const std::string& name, Timeout timeout) {
  return engine_->Create(name, /*is_table=*/false, DeadlineAfter(timeout));
}

Node::Status Node::CreateTable(const std::string& name, Timeout timeout) {
  return engine_->Create(name, /*is_table=*/true, DeadlineAfter(timeout));
}

void Node::Append(const Record& record, std::function<void(const Status&, int64_t)> done) {
  engine_->Append(record, std::move(done));
}

Node::Status Node::Append(const Record& record, int64_t& offset) {
  offset = -1;
  return WaitForResult(*engine_, offset, [&](auto done) { Append(record, std::move(done)); });
}

void Node::Read(const ReadRequest& request, std::function<void(const Status&, Replicas::Fetched&)> done) {
  engine_->Read(request, [done = std::move(done)](node::Response& response) {
    if (done) done(response.status, response.fetched);
  });
}

Node::Status Node::Read(const ReadRequest& request, Replicas::Fetched& fetched) {
  return WaitForResult(*engine_, fetched, [&](auto done) { Read(request, std::move(done)); });
}

void Node::Get(const Partition& table, std::string_view key, Timeout timeout,
               std::function<void(const Status&, Value&)> done) {
  engine_->Get(table, key, DeadlineAfter(timeout), std::move(done));
}

Node::Status Node::Get(const Partition& table, std::string_view key, Value& value, Timeout timeout) {
  return WaitForResult(*engine_, value, [&](auto done) { Get(table, key, timeout, std::move(done)); });
}

void Node::Scan(const Partition& table, const KeyRange& range, Timeout timeout,
                std::function<void(const Status&, Page&)> done) {
  engine_->Scan(table, range, DeadlineAfter(timeout), [done = std::move(done)](node::Response& response) {
    Page page{.has_more = response.has_more};
    for (auto& [key, value] : response.values) page.entries.push_back({key, std::move(value).value_or("")});
    if (done) done(response.status, page);
  });
}

Node::Status Node::Scan(const Partition& table, const KeyRange& range, Page& page, Timeout timeout) {
  return WaitForResult(*engine_, page, [&](auto done) { Scan(table, range, timeout, std::move(done)); });
}

Node::Transaction::Transaction(Node& node, const Partition& table, Timeout timeout)
    : state_(std::make_shared<node::TransactionState>(*node.engine_, table, timeout)) {}

Node::Value Node::Transaction::Get(std::string_view key) {
  Value value;
  if (TryGet(key, value)) return value;
  state_->Fail(WaitForResult(state_->engine(), value, [&](auto done) { state_->GetFromLeader(key, std::move(done)); }));
  return value;
}

void Node::Transaction::Get(std::string_view key, std::function<void(const Status&, Value&)> done) {
  std::optional<Value> known = state_->GetHere(key);
  if (!known) return state_->GetFromLeader(key, std::move(done));
  state_->engine().Report({}, [value = *std::move(known), done = std::move(done)](node::Response&) mutable {
    if (done) done({}, value);
  });
}

bool Node::Transaction::TryGet(std::string_view key, Value& value) {
  std::optional<Value> known = state_->GetHere(key);
  if (!known) return false;
  value = *std::move(known);
  return true;
}

Node::Status Node::Transaction::status() const { return state_->error(); }
void Node::Transaction::Put(std::string_view key, std::string_view value) { state_->Set(key, value); }
void Node::Transaction::Delete(std::string_view key) { state_->Set(key, std::nullopt); }
void Node::Transaction::DropWrites() { state_->DropWrites(); }
void Node::Transaction::Commit(std::function<void(const Status&)> done) { state_->Commit(std::move(done)); }

Node::Status Node::Transaction::Commit() {
  return state_->engine().Wait([this](auto end) { state_->Commit(std::move(end)); });
}

Node::Status Node::Update(const Partition& table, const std::function<Status(Transaction&)>& body, Timeout timeout) {
  for (Transaction transaction(*this, table, timeout);;) {
    Status decided = body(transaction);
    if (!decided.ok()) transaction.DropWrites();
    Status committed = transaction.Commit();
    if (committed.code != Replicas::Code::kStale) return committed.ok() ? std::move(decided) : std::move(committed);
  }
}

Node::Status Node::CreateTopic(const Cluster::NewTopic& topic, Timeout timeout) {
  return engine_->Administer(topic, DeadlineAfter(timeout)).status;
}

Node::Status Node::AlterTopic(const std::string& topic, const Cluster::SettingChanges& changes, Timeout timeout) {
  return engine_->Administer(node::AlterTopic{topic, changes}, DeadlineAfter(timeout)).status;
}

Node::Status Node::WidenTopic(const std::string& topic, int32_t partitions, Timeout timeout) {
  return engine_->Administer(node::WidenTopic{topic, partitions}, DeadlineAfter(timeout)).status;
}

Node::Status Node::DeleteTopic(const std::string& topic, Timeout timeout) {
  return engine_->Administer(node::DeleteTopic{topic}, DeadlineAfter(timeout)).status;
}

Node::Status Node::Reassign(const Partition& partition, const std::vector<int32_t>& replicas, int64_t throttle,
                            Timeout timeout) {
  return engine_->Administer(node::Reassign{partition, replicas, throttle}, DeadlineAfter(timeout)).status;
}

Node::Status Node::Elect(const Partition& partition, Cluster::Election election, Timeout timeout) {
  const node::Elect order{partition, election == Cluster::Election::kUnclean};
  return engine_->Administer(order, DeadlineAfter(timeout)).status;
}

Node::Status Node::Adopt(const Cluster::Adoption& adoption, std::vector<Cluster::Adopted>& partitions,
                         Timeout timeout) {
  node::Response response = engine_->Administer(adoption, DeadlineAfter(timeout));
  partitions = std::move(response.adopted);
  return response.status;
}

Node::Status Node::Replace(int32_t old_id, int32_t new_id, Timeout timeout) {
  return engine_->Administer(node::Replace{old_id, new_id}, DeadlineAfter(timeout)).status;
}

Node::Health Node::health() const {
  return WithoutExceptions([&] { return engine_->health(); });
}

std::string Node::Metrics() const {
  return WithoutExceptions([&] { return engine_->Metrics(); });
}

const controller::View& Node::cluster() const { return engine_->cluster(); }
const Replicas& Node::replicas() const { return engine_->replicas(); }
Replicas& Node::replicas() { return engine_->replicas(); }
std::shared_ptr<const Table> Node::table(const Partition& partition) const { return engine_->FindTable(partition); }

}  // namespace slipstream
