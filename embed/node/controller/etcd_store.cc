// The store in etcd. Its keys begin with /CLUSTER_ID/:
//
//   lock          "ID@HOST:PORT" of the controller; etcd deletes it with its lease
//   piece-NUMBER  with 19 digits; at most 512 KiB, a third of etcd's limit for a request
//   copying       exists while CopyIntoEtcd has not ended
#include <absl/strings/escaping.h>
#include <absl/strings/str_cat.h>

#include <format>
#include <limits>
#include <utility>

#include "embed/node/controller/controller_store.h"
#include "embed/node/controller/etcd_client.h"
#include "embed/node/transport/awaited.h"
#include "embed/replicas/conversions.h"
#include "log/base/status.h"

namespace slipstream::node {
namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds kLeaseTime{4};  // outlasts a call to one member that hangs
constexpr std::chrono::milliseconds kRenewalInterval{500};
constexpr int kPiecesPerPage = 16;
constexpr int64_t kAfterAllPieces = std::numeric_limits<int64_t>::max();

std::string FromBase64(const std::string& text) {
  std::string bytes;
  absl::Base64Unescape(text, &bytes);  // a piece has a checksum
  return bytes;
}

class EtcdStore final : public ControllerStore {
 public:
  EtcdStore(const Node::Etcd& etcd, const std::string& cluster_id)
      : client_(etcd), prefix_(absl::StrCat("/", cluster_id, "/")) {}

  absl::StatusOr<Peer> Elect(const Peer& self) override {
    SLIP_ASSIGN_OR_RETURN(const Json found, client_.Call("kv/range", {{"key", Key("lock")}}));
    if (!found.contains("kvs")) return TakeLock(self);

    holder_lease_ = TextAt(found, "/kvs/0/lease");
    const absl::StatusOr<Peer> holder = ParsePeer(FromBase64(TextAt(found, "/kvs/0/value")));
    if (!holder.ok()) return absl::UnavailableError(absl::StrCat("another program holds ", prefix_, "lock in etcd"));
    holder_ = holder->id;
    if (*holder != self) return holder;

    Depose(self.id);  // this process has the port, so the lock is of an earlier process or run
    return TakeLock(self);
  }
  bool has_lock() const override { return !lease_.empty(); }
  bool is_shared() const override { return true; }

  absl::Status KeepLock() override {
    const Time now = Now();
    if (now < tried_at_ + kRenewalInterval) return absl::OkStatus();
    const absl::StatusOr<Json> renewed = client_.Call("lease/keepalive", {{"ID", lease_}});
    tried_at_ = Now();
    if (!renewed.ok()) return tried_at_ < renewed_at_ + kLeaseTime ? absl::OkStatus() : renewed.status();
    if (TextAt(*renewed, "/result/TTL").empty()) return absl::AbortedError("its lease in etcd has ended");
    renewed_at_ = now;
    return absl::OkStatus();
  }
  void Unlock() override { Revoke(std::exchange(lease_, "")); }
  void Depose(BrokerId node) override {
    if (node == holder_) Revoke(std::exchange(holder_lease_, ""));
  }

  // Nobody writes between the pages while this node has the lock. If it loses the lock, its first Append fails.
  absl::StatusOr<std::vector<Bytes>> ReadAll() override {
    SLIP_ASSIGN_OR_RETURN(const Json copying, client_.Call("kv/range", {{"key", Key("copying")}}));
    if (copying.contains("kvs"))
      return absl::FailedPreconditionError("the move of the controller's state into etcd has not ended; repeat it");

    std::vector<Bytes> pieces;
    Json range = PiecesBelow(kAfterAllPieces);
    range["limit"] = kPiecesPerPage;
    for (;;) {
      SLIP_RETURN_IF_ERROR(KeepLock());
      SLIP_ASSIGN_OR_RETURN(const Json page, client_.Call("kv/range", range));
      for (const Json& entry : page.value("kvs", Json::array())) {
        pieces.push_back(CopyBytes(FromBase64(TextAt(entry, "/value"))));
        range["key"] = absl::Base64Escape(FromBase64(TextAt(entry, "/key")) + '\0');
      }
      if (page.value("more", Json()) != true) return pieces;
    }
  }

  absl::Status Append(const Cluster::Piece& piece) override {
    SLIP_RETURN_IF_ERROR(KeepLock());
    Json conditions = {Absent(PiecesFrom(piece.number)),
                       {{"key", Key("lock")}, {"target", "LEASE"}, {"lease", lease_}}};
    if (piece.number > 1) conditions.push_back(Present(PieceKey(piece.number - 1)));
    Json changes = Json::array({Put(PieceKey(piece.number), AsText(piece.bytes))});
    if (piece.keep_from > 1) changes.push_back(Delete(PiecesBelow(piece.keep_from)));

    SLIP_ASSIGN_OR_RETURN(const bool is_stored, Transact(conditions, changes));
    return is_stored
               ? absl::OkStatus()
               : absl::AbortedError(
                     "etcd has refused a change: another node has taken over, or etcd has gone back to an older state");
  }

  absl::Status Copy(const std::vector<Cluster::Piece>& pieces) {
    // The caller may have ended after a whole copy.
    const Json has_last = {{"key", PieceKey(pieces.back().number)},
                           {"target", "VALUE"},
                           {"value", absl::Base64Escape(AsText(pieces.back().bytes))}};
    const Json copying = {{"key", Key("copying")}};
    SLIP_ASSIGN_OR_RETURN(const bool is_copied, Transact({has_last, Absent(copying)}, Json::array()));
    if (is_copied) return absl::OkStatus();

    SLIP_RETURN_IF_ERROR(
        Transact(Json::array({Absent(PiecesFrom(0))}), Json::array({Put(Key("copying"), "")})).status());
    std::vector<Json> steps;
    steps.push_back(Delete(PiecesFrom(0)));
    for (const Cluster::Piece& piece : pieces) steps.push_back(Put(PieceKey(piece.number), AsText(piece.bytes)));
    steps.push_back(Delete(copying));
    for (const Json& step : steps) {
      SLIP_ASSIGN_OR_RETURN(const bool is_done, Transact(Json::array({Present(Key("copying"))}), Json::array({step})));
      if (!is_done)
        return absl::FailedPreconditionError(
            absl::StrCat("etcd has another state under ", prefix_,
                         ". If nodes were started with it too early, stop them, and delete the keys with that prefix"));
    }
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<Peer> TakeLock(const Peer& self) {
    const Time now = Now();
    SLIP_ASSIGN_OR_RETURN(const Json granted, client_.Call("lease/grant", {{"TTL", kLeaseTime.count()}}));
    const std::string lease = TextAt(granted, "/ID");
    Json put = Put(Key("lock"), self.ToString());
    put["request_put"]["lease"] = lease;

    SLIP_ASSIGN_OR_RETURN(const bool is_taken,
                          Transact(Json::array({Absent({{"key", Key("lock")}})}), Json::array({put})));
    if (!is_taken) {
      Revoke(lease);
      return absl::AbortedError("another node was faster");
    }
    lease_ = lease;
    renewed_at_ = tried_at_ = now;
    return self;
  }

  void Revoke(const std::string& lease) {  // otherwise it expires
    if (!lease.empty()) client_.Call("lease/revoke", {{"ID", lease}}).IgnoreError();
  }

  // Makes all changes at once, and returns true, if all conditions hold.
  absl::StatusOr<bool> Transact(const Json& conditions, const Json& changes) {
    SLIP_ASSIGN_OR_RETURN(const Json done, client_.Call("kv/txn", {{"compare", conditions}, {"success", changes}}));
    return done.value("succeeded", Json()) == true;
  }
  static Json Absent(Json keys) {
    keys.update({{"target", "VERSION"}, {"version", 0}});
    return keys;
  }
  static Json Present(const std::string& key) {
    return {{"key", key}, {"target", "VERSION"}, {"result", "GREATER"}, {"version", 0}};
  }
  static Json Put(const std::string& key, absl::string_view value) {
    return {{"request_put", {{"key", key}, {"value", absl::Base64Escape(value)}}}};
  }
  static Json Delete(const Json& keys) { return {{"request_delete_range", keys}}; }

  std::string Key(const std::string& name) const { return absl::Base64Escape(prefix_ + name); }
  std::string PieceKey(int64_t number) const { return Key(std::format("piece-{:019}", number)); }
  Json PiecesBelow(int64_t number) const { return {{"key", PieceKey(0)}, {"range_end", PieceKey(number)}}; }
  Json PiecesFrom(int64_t number) const {
    return {{"key", PieceKey(number)}, {"range_end", PieceKey(kAfterAllPieces)}};
  }

  EtcdClient client_;
  const std::string prefix_;
  std::string lease_;  // empty: this node does not hold the lock
  Time renewed_at_, tried_at_;
  BrokerId holder_;  // as Elect has seen it last
  std::string holder_lease_;
};

}  // namespace

absl::StatusOr<std::unique_ptr<ControllerStore>> MakeEtcdStore(const Node::Etcd& etcd, const std::string& cluster_id) {
  SLIP_RETURN_IF_ERROR(EtcdClient::Check(etcd));
  return std::make_unique<EtcdStore>(etcd, cluster_id);
}

absl::Status CopyIntoEtcd(const Node::Etcd& etcd, const std::string& cluster_id,
                          const std::vector<Cluster::Piece>& pieces) {
  SLIP_RETURN_IF_ERROR(EtcdClient::Check(etcd));
  return EtcdStore(etcd, cluster_id).Copy(pieces);
}

}  // namespace slipstream::node
