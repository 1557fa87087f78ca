// Where the controller's state is, with the lock that says which node is the controller.
#pragma once

#include <absl/status/statusor.h>

#include <filesystem>
#include <memory>
#include <vector>

#include "embed/node/transport/routes.h"

namespace slipstream::node {

// Used by one thread, which its functions block. The lock only avoids duels: safety rests on Append.
class ControllerStore {
 public:
  virtual ~ControllerStore() = default;

  // Takes the lock for `self` if it is free, and returns who holds it.
  virtual absl::StatusOr<Peer> Elect(const Peer& self) = 0;
  virtual bool has_lock() const = 0;
  virtual bool is_shared() const = 0;  // other nodes can take the lock
  // Call it several times a second. An error: the lock may be lost.
  virtual absl::Status KeepLock() { return absl::OkStatus(); }
  virtual void Unlock() {}
  // Frees the lock if that node holds it, because its process has ended.
  virtual void Depose(BrokerId /*node*/) {}

  // As <slipstream/cluster.h> describes them. REQUIRES: has_lock().
  virtual absl::StatusOr<std::vector<Bytes>> ReadAll() = 0;
  virtual absl::Status Append(const Cluster::Piece& piece) = 0;
};

// A file for each piece. REQUIRES: nothing else uses the directory.
std::unique_ptr<ControllerStore> MakeDirectoryStore(std::filesystem::path directory);
// Returns the pieces of such a directory, by number; none if it is absent.
absl::StatusOr<std::vector<Cluster::Piece>> ReadPieceFiles(const std::filesystem::path& directory);

absl::StatusOr<std::unique_ptr<ControllerStore>> MakeEtcdStore(const Node::Etcd& etcd, const std::string& cluster_id);
// kFailedPrecondition: etcd has another state of that cluster.
absl::Status CopyIntoEtcd(const Node::Etcd& etcd, const std::string& cluster_id,
                          const std::vector<Cluster::Piece>& pieces);

}  // namespace slipstream::node
