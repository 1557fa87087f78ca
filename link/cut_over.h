// Ends a link for good: the target's own brokers lead the copies from then on, and clients may write to them.
#pragma once

#include <absl/status/status.h>

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "link/link.h"
#include "link/producer_ids.h"
#include "link/source_transactions.h"

namespace slipstream {

// Used on the thread of the catalog, one at a time.
class CutOver {
 public:
  using Tell = std::function<void(const std::string& line)>;

  // All outlive this. `without_source`: the source is lost, so the copies are handed over as they are. `tell` gets a
  // line for each step.
  CutOver(const LinkParts& parts, Link& link, bool without_source, Tell tell)
      : parts_(parts),
        link_(link),
        without_source_(without_source),
        tell_(std::move(tell)),
        source_(link.ConnectToSource()),
        producer_ids_(parts.io, parts.member.config(), [this] { return link_.stopping(); }) {}

  // Checks what can be checked, tells what Run would do, and changes nothing but the target's next producer id.
  asio::awaitable<absl::Status> Plan();
  // The producers at the source must have stopped. After an error the link goes on, or the message says that another
  // call does the rest, also after a restart.
  asio::awaitable<absl::Status> Run();

 private:
  // An open transaction whose producer will never end it here.
  struct OpenTransaction {
    TopicPartition partition;
    int64_t producer_id;
    int16_t producer_epoch;
    int32_t coordinator_epoch;
  };

  absl::Status CheckPartitions() const;
  // Returns an error if nobody can lead a copy, because only this broker was in sync, and its log dir is gone.
  absl::Status CheckLogDirs() const;
  absl::Status CheckBrokers() const;  // that none has old producer ids
  void TellOfOthers() const;          // topics that are not handed over
  // For a cut-over without the source: tells how far the copies were behind when the source last responded.
  void TellWhatMayBeLost() const;
  // Calls `visit` for each copy that this broker leads.
  void ForEachLed(const std::function<void(const HostedPartition&)>& visit) const;
  std::vector<OpenTransaction> OpenTransactions() const;
  // Returns the highest producer id of the copied logs that the target could give to a new producer; -1: there is none.
  int64_t HighestProducerId() const;

  // Lists the open transactions as the source's coordinators know them.
  asio::awaitable<absl::StatusOr<TransactionsByProducer>> ListTransactions();
  void TellOfUnknown(const TransactionsByProducer& transactions) const;
  // Returns true if the target has all records of the source, and the ends of all transactions that are decided there.
  // An open one whose end is still to come: kUnavailable.
  asio::awaitable<absl::StatusOr<bool>> HasEverything();
  asio::awaitable<absl::Status> WaitForRecords();
  // Does all that can be taken back.
  asio::awaitable<absl::Status> Prepare();
  asio::awaitable<absl::Status> HandOver();
  // Lets the target's brokers give out no producer id that the copied logs know: a new producer's first records would
  // be taken for repetitions, and dropped.
  asio::awaitable<absl::Status> UseUpProducerIds();
  asio::awaitable<absl::Status> AbortTransactions();
  asio::awaitable<void> RestoreSettings();
  // Waits until `is_done`. kDeadlineExceeded, with `what`: not in time.
  asio::awaitable<absl::Status> WaitUntil(std::function<bool()> is_done, std::string what);
  // Waits until `first_without` returns no partition any more. An error names the partition.
  asio::awaitable<absl::Status> WaitForAll(std::function<std::optional<TopicPartition>()> first_without,
                                           std::string what);
  // Waits until this broker leads all copies, but those that it has given away.
  asio::awaitable<absl::Status> WaitForLead();
  // These return the first copy for which something is not true yet; nullopt: it is true for all.
  // `holds`: whatever the cluster's metadata says.
  std::optional<TopicPartition> FirstWithout(
      const std::function<bool(const ClusterTopic&, const AssignedPartition&)>& holds) const;
  std::optional<TopicPartition> FirstNotLed() const;
  std::optional<TopicPartition> FirstWithFollowersBehind() const;
  std::optional<TopicPartition> FirstNotLedByOthers() const;

  const LinkParts& parts_;
  Link& link_;
  const bool without_source_;
  const Tell tell_;
  Admin source_;
  TargetProducerIds producer_ids_;
  int64_t used_up_to_ = -1;  // the last producer id that the target will not give out
};

}  // namespace slipstream
