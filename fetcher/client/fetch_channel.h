// One connection of a Consumer: fetches its cursors in one fetch session, and turns responses into callbacks.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <chrono>
#include <optional>
#include <set>
#include <vector>

#include "fetcher/client/consumer.h"
#include "fetcher/reading/activity_order.h"
#include "fetcher/reading/held_back.h"
#include "fetcher/reading/response_size.h"
#include "fetcher/reading/withheld_records.h"
#include "fetcher/wait_clock.h"
#include "log/base/async_event.h"
#include "session/fetch_session.h"

namespace slipstream {

// Used on the thread of its Consumer, which outlives it.
class FetchChannel {
 public:
  enum class Role {
    kFirst,
    kAdded,  // connects before it gets cursors, and ends at its first failure
    kIdle,   // the same; it takes the quiet cursors of the others, and gives the first one those that become busy
  };

  // `siblings` outlives this, or closes it.
  FetchChannel(Consumer& consumer, BrokerChannels& siblings, ReadConnection connection, Role role);

  void Add(Cursor& cursor);
  void Pause(Cursor& cursor);  // withdraws it, perhaps only for a moment
  void PauseSoon(const Cursor& cursor) { leaving_.push_back(cursor.partition()); }
  void Restart(Cursor& cursor);  // at another place
  const Endpoint& endpoint() const { return connection_.broker().endpoint(); }

  // Gives the cursor to another channel to the same broker. Its part of a response that is under way is dropped.
  void HandOver(Cursor& cursor, FetchChannel& other);
  // Returns true if the last response showed at least this many cursors to be quiet.
  bool HasQuiet(size_t count) const;
  // Gives those cursors to the idle channel. REQUIRES: that one has no fetch under way.
  void TransferQuiet(FetchChannel& idle);
  std::vector<Cursor*> Cursors(bool only_behind) const;  // sorted, so that every run has the same order
  size_t size() const { return cursors_.size(); }
  size_t behind() const { return behind_; }  // cursors
  bool is_open() const { return is_open_; }
  std::chrono::nanoseconds round_trip() const { return connection_.broker().round_trip(); }

  std::chrono::steady_clock::time_point ends_read_at() const { return ends_read_at_; }  // of all its cursors
  std::chrono::steady_clock::time_point heard_at() const { return heard_at_; }          // see Cursor::heard_at
  static const BrokerChannels* BrokerOf(const Cursor& cursor);                          // nullptr: it is withdrawn

  // Runs until Close.
  asio::awaitable<void> Run();
  // Sends the next fetch without pacing.
  void FetchNow();
  void Close();

 private:
  using TimePoint = std::chrono::steady_clock::time_point;

  // These two keep the map, the count of those behind, and the order by activity.
  void Insert(Cursor& cursor, bool is_behind);
  void Erase(Cursor& cursor);
  bool IsOrdered(const Cursor& cursor) const { return !cursor.is_behind_ && role_ != Role::kIdle; }
  void Withdraw(Cursor& cursor);
  // As HandOver, for a cursor that is checked and whose end is known. It stays so.
  void Transfer(Cursor& cursor, FetchChannel& other);
  void Rejoin();  // call it after each request is built
  void NoteRecords(Cursor& cursor);
  Cursor* Find(const TopicPartition& partition) const;  // nullptr: it was withdrawn
  // Returns the cursor if it is still where the last request had it.
  Cursor* FindUnmoved(const TopicPartition& partition) const;
  void Request(const Cursor& cursor);
  int32_t PartitionBytesOf(const Cursor& cursor) const;
  int32_t ResponseBytes() const;
  void SetBehind(Cursor& cursor, bool is_behind);
  void DoubtAll();

  std::chrono::milliseconds WaitMax() const;
  // Returns the least time from the request of this response to the next one.
  std::chrono::nanoseconds IntervalAfter(const ResponseMemory& memory) const;
  asio::awaitable<void> WaitForCursors();
  asio::awaitable<void> WaitForPace();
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
  // Returns true if the fetch has failed only because of one partition's record batch. Withdraws that partition.
  bool RefuseOversizePartition(const absl::Status& fetched);
  void ReportFailure(const absl::Status& why);
  void NoteHeldBack(absl::string_view how);
  void NoteWithheld(size_t record_bytes);

  Consumer& consumer_;
  Consumer::Events& events_;
  BrokerChannels& siblings_;
  ReadConnection connection_;
  const Role role_;
  const FetchClocks clocks_;
  std::optional<ResponseSize> far_size_;  // nullopt: the link is short, and responses have one size
  ResponseLimit limit_;
  AsyncEvent work_;
  InterruptibleSleep pause_, pace_;  // work interrupts only the second
  FetchSession session_;
  FetchExchange exchange_;
  absl::flat_hash_map<TopicPartition, Cursor*> cursors_;
  std::set<TopicPartition> unchecked_;     // the next response has to name these, without waiting for records
  std::vector<TopicPartition> rejoining_;  // cursors that join the session once a request has taken them out
  ActivityOrder<Cursor> by_activity_;      // see IsOrdered
  std::vector<TopicPartition> leaving_;    // see Cursor::WithdrawSoon
  size_t behind_ = 0;
  TimePoint requested_at_, heard_at_, ends_read_at_, throttled_until_, paced_until_;
  std::optional<TimePoint> responded_at_;
  int requests_since_doubt_ = 0;
  HeldBack held_back_, withheld_;  // the line about an error or a quota must not hide the one about empty responses
  bool serves_behind_ = false;     // the last response has records of a cursor that is behind, or was
  bool wants_pause_ = false, is_hurried_ = false;
  bool is_open_ = false, has_topic_ids_ = false;
  bool closed_ = false;
};

}  // namespace slipstream
