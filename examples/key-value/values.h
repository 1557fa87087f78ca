// Reads and writes the keys of the service. No function waits for another node, so an event loop could call them too.
#pragma once

#include <slipstream/table.h>

#include <deque>
#include <map>
#include <mutex>

#include "service.h"

namespace key_value {

using slipstream::Table;

// Any thread may call its functions. It must live until the Replicas are closed.
class Values {
 public:
  Values(Replicas& replicas, Table& table) : replicas_(replicas), table_(table) {}

  // On the leader.
  void Get(const std::string& key, const Respond& respond);
  void Scan(const std::string& prefix, const Respond& respond);
  // These two apply a request once, however often it comes with the same `id`.
  void Write(RequestId id, const std::string& key, const std::optional<std::string>& value, const Respond& respond);
  // `expected`: nullopt if the key must not exist.
  void CompareAndSet(RequestId id, const std::string& key, const std::optional<std::string>& expected,
                     const std::string& value, const Respond& respond);

  // On any node.
  Message ScanLocally(const std::string& prefix);

 private:
  using Status = Replicas::Status;
  using Job = std::function<void(const Respond&)>;

  void Append(RequestId id, const Replicas::Record& record, int32_t leader_epoch, const Respond& respond);
  void AfterBarrier(std::function<void(int32_t leader_epoch)> next, const Respond& respond);
  void RunInTurn(const std::string& key, Job job, const Respond& respond);
  void EndTurn(const std::string& key);

  Replicas& replicas_;
  Table& table_;
  std::mutex mutex_;
  std::map<std::string, std::deque<std::function<void()>>>
      turns_;  // the writes that wait, for each key that has one running
};

}  // namespace key_value
