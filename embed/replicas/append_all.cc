// Each batch of an AppendAll is a call of Append. So it has its own leader epoch and acks, and a batch that waits for
// its TransactionCheck delays no other partition.
#include <atomic>
#include <memory>

#include "embed/replicas/append_call.h"
#include "embed/replicas/many_partitions.h"

namespace slipstream {

void StartAppendAll(std::vector<Replicas::AppendRequest> requests, std::vector<ShardRequests> parts,
                    EmbedderCalls& calls, CallResults<Replicas::AppendResult>::Done done) {
  struct Call : CallResults<Replicas::AppendResult> {
    using CallResults::CallResults;
    std::atomic<size_t> running;  // the last append to end deletes this
  };
  std::vector<AppendCalls> appends(parts.size());
  for (size_t part = 0; part < parts.size(); ++part)
    for (const size_t place : parts[part].places) appends[part].Add(std::move(requests[place]), nullptr);

  auto made = std::make_unique<Call>(requests.size(), calls, std::move(done));
  if (requests.empty()) return;
  made->running = requests.size();
  Call* const call = made.release();

  // Nothing throws from here on: a std::function needs no memory for a pointer.
  for (size_t part = 0; part < parts.size(); ++part) {
    auto place = parts[part].places.begin();
    for (AppendCall& append : appends[part]) {
      append.reports_at_once = true;
      append.result = &(*call)[*place++];
      append.done = [call](const Replicas::Status&, const Replicas::Appended&) {
        if (--call->running == 0) delete call;
      };
    }
    parts[part].shard->Append(appends[part]);
  }
}

}  // namespace slipstream
