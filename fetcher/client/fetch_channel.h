// One connection of a Consumer: fetches its cursors in one fetch session, and turns responses into callbacks.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <optional>
#include <vector>

#include "fetcher/client/consumer.h"
#include "fetcher/lane/held_back.h"
#include "fetcher/lane/response_size.h"
#include "fetcher/lane/withheld_records.h"
#include "log/async_event.h"
#include "session/fetch_session.h"

namespace slipstream {

// Used on the thread of its Consumer, which outlives it.
class FetchChannel {
 public:
  enum class Role {
    kFirst,
    kAdded,  // connects before it gets cursors, and ends at its first failure
  };

  // `siblings` outlives this, or closes it.
  FetchChannel(Consumer& consumer, BrokerChannels& siblings, ReadConnection connection, Role role);

  void Add(Cursor& cursor);
  void Withdraw(Cursor& cursor);
  void Restart(Cursor& cursor);  // at another place
  const Endpoint& endpoint() const { return connection_.broker().endpoint(); }

  // Gives the cursor to another channel to the same broker. Its part of a response that is under way is dropped.
  void HandOver(Cursor& cursor, FetchChannel& other);
  std::vector<Cursor*> Cursors(bool only_behind) const;  // sorted, so that every run has the same order
  size_t size() const { return cursors_.size(); }
  size_t behind() const { return behind_; }  // cursors
  bool is_open() const { return is_open_; }
  std::chrono::nanoseconds round_trip() const { return connection_.broker().round_trip(); }

  // Runs until Close.
  asio::awaitable<void> Run();
  void Close();

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  Cursor* Find(const TopicPartition& partition) const;  // nullptr: it was withdrawn
  // Returns the cursor if it is still where the last request had it.
  Cursor* FindUnmoved(const TopicPartition& partition) const;
  void Request(const Cursor& cursor);
  int32_t PartitionBytesOf(const Cursor& cursor) const;
  int32_t ResponseBytes() const;
  void SetBehind(Cursor& cursor, bool is_behind);
  void DoubtAll();

  asio::awaitable<void> WaitForRate();
  asio::awaitable<absl::Status> Connect();
  asio::awaitable<absl::Status> FetchOnce(int32_t response_bytes);
  void DoubtAfterPause();
  // Does for old brokers what newer ones do in each fetch: notices another topic, and lost records.
  asio::awaitable<absl::Status> CheckCursors();
  void TakeEpochEnd(Cursor& cursor, const EpochAnswer& answer);
  void CountResponse(size_t record_bytes);
  // Returns the partitions whose offset is out of range.
  std::vector<OffsetQuery> TakeResponse(const ResponseMemory& memory);
  void TakePartition(Cursor& cursor, const PartitionData& data, const ResponseMemory& memory);
  asio::awaitable<absl::Status> ReportOutOfRange(std::vector<OffsetQuery> queries);
  void ReportError(Cursor& cursor, KafkaError error);
  void ReportFailure(const absl::Status& why);
  void NoteHeldBack(absl::string_view how);
  void NoteWithheld(size_t record_bytes);

  Consumer& consumer_;
  Consumer::Events& events_;
  BrokerChannels& siblings_;
  ReadConnection connection_;
  const Role role_;
  std::optional<ResponseSize> far_size_;  // nullopt: the link is short, and responses have one size
  ResponseLimit limit_;
  AsyncEvent work_;
  InterruptibleSleep pause_;
  FetchSession session_;
  FetchExchange exchange_;
  absl::flat_hash_map<TopicPartition, Cursor*> cursors_;
  size_t behind_ = 0;
  TimePoint requested_at_, throttled_until_;
  int requests_since_doubt_ = 0;
  HeldBack held_back_, withheld_;  // the line about an error or a quota must not hide the one about empty responses
  bool has_unchecked_ = false;     // cursors; the next response then has to name all, without waiting for records
  bool serves_behind_ = false;     // the last response has records of a cursor that is behind, or was
  bool wants_pause_ = false;
  bool is_open_ = false, has_topic_ids_ = false;
  bool closed_ = false;
};

}  // namespace slipstream
