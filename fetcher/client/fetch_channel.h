// One connection of a Consumer: fetches its cursors in one fetch session, and turns responses into callbacks.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <vector>

#include "fetcher/client/consumer.h"
#include "fetcher/lane/held_back.h"
#include "log/async_event.h"
#include "session/fetch_session.h"

namespace slipstream {

// Used on the thread of its Consumer, which outlives it.
class FetchChannel {
 public:
  FetchChannel(Consumer& consumer, ReadConnection connection, int32_t response_bytes);

  void Add(Cursor& cursor);
  void Withdraw(Cursor& cursor);
  void Restart(Cursor& cursor);  // at another place
  const Endpoint& endpoint() const { return connection_.broker().endpoint(); }

  // Runs until Close.
  asio::awaitable<void> Run();
  void Close();

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  Cursor* Find(const TopicPartition& partition) const;  // nullptr: it was withdrawn
  // Returns the cursor if it is still where the last request had it.
  Cursor* FindUnmoved(const TopicPartition& partition) const;
  std::vector<TopicPartition> SortedPartitions() const;
  void Request(const Cursor& cursor);
  void DoubtAll();

  asio::awaitable<void> WaitForRate();
  asio::awaitable<absl::Status> FetchOnce();
  void DoubtAfterPause();
  // Does for old brokers what newer ones do in each fetch: notices another topic, and lost records.
  asio::awaitable<absl::Status> CheckCursors(bool has_topic_ids);
  void TakeEpochEnd(Cursor& cursor, const EpochAnswer& answer);
  // Returns the partitions whose offset is out of range.
  std::vector<OffsetQuery> TakeResponse();
  void TakePartition(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory);
  asio::awaitable<absl::Status> ReportOutOfRange(std::vector<OffsetQuery> queries);
  void ReportError(Cursor& cursor, KafkaError error);
  void ReportFailure(const absl::Status& why);
  void NoteHeldBack(absl::string_view how);

  Consumer& consumer_;
  Consumer::Events& events_;
  ReadConnection connection_;
  const int32_t response_bytes_;
  AsyncEvent work_;
  InterruptibleSleep pause_;
  FetchSession session_;
  FetchExchange exchange_;
  absl::flat_hash_map<TopicPartition, Cursor*> cursors_;
  TimePoint requested_at_;
  int requests_since_doubt_ = 0;
  HeldBack held_back_;
  bool has_unchecked_ = false;  // cursors; the next response then has to name all, without waiting for records
  bool wants_pause_ = false;
  bool closed_ = false;
};

}  // namespace slipstream
