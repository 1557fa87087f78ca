// Finds a cluster from a few bootstrap addresses, keeps its metadata fresh and connects to any broker that responds.
#pragma once

#include <absl/status/statusor.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "session/client/cluster_metadata.h"
#include "session/client/connection.h"

namespace slipstream {

// A caller that retries by itself turns to another broker after this number of tries, because the metadata may be
// stale.
inline constexpr int kTriesWithOneBroker = 8;

// Used on one thread, one call at a time.
//
// It tries brokers in this order: the one that responded last, the brokers in the metadata, the bootstrap list. The
// bootstrap list comes first again, as with metadata.recovery.strategy=rebootstrap of Kafka's clients, when
//   - none of the brokers in the metadata can be reached,
//   - no metadata has arrived for metadata.recovery.rebootstrap.trigger.ms,
//   - a broker belongs to another cluster now, or
//   - a broker responds REBOOTSTRAP_REQUIRED (KIP-1102); the brokers in the metadata are then forgotten.
class ClusterClient {
 public:
  // Called with the last failure, or with the broker that has not responded yet.
  using TroubleSink = std::function<void(const absl::Status& why)>;

  ClusterClient(asio::io_context& io, std::vector<Endpoint> bootstrap, ClientConfig config);

  // From now on metadata has only these topics. With `creates`, asking for one creates it if the brokers are configured
  // so (auto.create.topics.enable): for clients that write.
  void LimitTo(std::vector<std::string> topics, bool creates = true) {
    topics_ = std::move(topics);
    creates_topics_ = creates;
  }
  // Takes a topic out of metadata() until the next Refresh.
  void Hide(const std::string& topic) { metadata_.topics.erase(topic); }
  // Fetches the metadata of all topics from one broker. On error, the one of the last broker tried, the metadata stays
  // as it was. kFailedPrecondition: the broker belongs to another cluster than the first metadata.
  asio::awaitable<absl::Status> Refresh();
  // Returns the metadata of these topics, with an error for each that does not exist or that this client may not see:
  // metadata of all topics leaves out both. Creates no topic, and leaves metadata() as it is.
  asio::awaitable<absl::StatusOr<ClusterMetadata>> LookUp(const std::set<std::string>& topics);
  // Makes the next Refresh use the next broker of the metadata that responds, if there is one.
  void TurnToAnother() { turn_ = true; }
  // Calls Refresh until it succeeds, with backoff, for at most bootstrap_timeout: silent addresses share that time.
  // Gives up earlier when every address has failed with kDataLoss (not a Kafka broker), kUnimplemented or
  // kUnauthenticated. Calls `trouble` once if there is no metadata after one second, and goes on trying. With TLS or
  // SASL every broker in the metadata is then connected to once: kUnauthenticated, if one refuses us or shows a wrong
  // certificate.
  asio::awaitable<absl::Status> Bootstrap(TroubleSink trouble = nullptr);
  const ClusterMetadata& metadata() const { return metadata_; }

  // Returns an open connection to some broker, for requests that every broker can answer.
  asio::awaitable<absl::StatusOr<std::shared_ptr<Connection>>> AnyBroker();
  // Ends running calls at once, with kCancelled. No call may follow.
  void Close();

 private:
  static constexpr auto kNever = std::chrono::steady_clock::time_point::max();

  std::vector<Endpoint> Candidates() const;
  bool MetadataIsOverdue() const;
  absl::Status Take(const MetadataResponse& response, const Endpoint& broker);
  absl::Status Explain(const Connection& connection, absl::Status why) const;
  void NoteFailure(const Endpoint& endpoint, const absl::Status& why);
  bool AllAreHopeless() const;
  std::chrono::steady_clock::time_point EndOfShare(size_t candidates_left) const;
  asio::awaitable<absl::Status> RefreshInTime();
  asio::awaitable<void> OpenAnother();  // replaces connection_ if another broker responds
  void ReportTroubleLater(TroubleSink trouble);
  asio::awaitable<absl::Status> IntroduceToAll();
  asio::awaitable<void> CheckAdvertisedAddresses(Endpoint reached);

  asio::io_context& io_;
  ClientConfig config_;
  std::vector<Endpoint> bootstrap_;
  std::optional<std::vector<std::string>> topics_;  // nullopt: all
  InterruptibleSleep sleep_;
  asio::steady_timer trouble_timer_;                        // runs while bootstrapping
  std::shared_ptr<Connection> connection_, turned_from_;    // turned_from_: the old one, while OpenAnother runs
  std::vector<std::shared_ptr<Connection>> introductions_;  // while all brokers are connected to
  ClusterMetadata metadata_;
  std::vector<Endpoint> learned_;  // the brokers in the last metadata; empty after REBOOTSTRAP_REQUIRED
  bool bootstrap_first_ = false;   // until the next metadata
  std::chrono::steady_clock::time_point failing_since_ = kNever;
  Endpoint failed_last_;  // tried after all others
  absl::Status last_failure_;
  std::vector<Endpoint> hopeless_;                             // not Kafka brokers: another try cannot help
  std::chrono::steady_clock::time_point give_up_at_ = kNever;  // set while bootstrapping
  bool turn_ = false;                                          // see TurnToAnother
  bool creates_topics_ = false;
  bool closed_ = false;
};

}  // namespace slipstream
