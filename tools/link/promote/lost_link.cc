#include "tools/link/promote/lost_link.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "log/base/status.h"
#include "session/client/retries.h"
#include "tools/link/promote/departure.h"
#include "tools/link/promote/leaving_replica.h"
#include "tools/link/topics/source_settings.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kDryRunWait{3}, kAskForCopiesWait{10};

}  // namespace

absl::Status LostLink::Refusal(absl::string_view what, const TopicPartition& partition, KafkaError error,
                               const std::optional<std::string>& why) {
  return absl::FailedPreconditionError(absl::StrCat("the target refuses to ", what, " ", partition.ToString(), ": ",
                                                    KafkaErrorName(error), why ? " " + *why : ""));
}

absl::Status LostLink::FirstRefusal(absl::string_view what, const std::vector<RefusedPartition>& refused) {
  if (refused.empty()) return absl::OkStatus();
  return Refusal(what, refused.front().partition, refused.front().error, refused.front().why);
}

LostLink::LostLink(asio::io_context& io, const KraftMemberConfig& config, Tell tell)
    : io_(io),
      config_(config),
      tell_(std::move(tell)),
      reading_(io),
      metadata_connection_(io, config.controllers, config.controller_client),
      metadata_(reading_, metadata_connection_, config.broker, Uuid::Random(), tell_),
      image_(config.broker),
      controller_(io, config.controllers, config.controller_client),
      target_(io, config.replicas.client, live_, "target", [this] { return controller_.Open(); }),
      brokers_(io, config.replicas.client, live_, "target") {}

asio::awaitable<absl::Status> LostLink::Run(bool dry_run, LostPartitions begun, Note note) {
  noted_ = std::move(begun);
  note_ = std::move(note);
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  SLIP_CO_RETURN_IF_ERROR(co_await WaitUntilFenced());
  FindOrphans();
  AddElected();
  AddLedCopies();
  SLIP_CO_ASSIGN_OR_RETURN(const bool had_begun, co_await CompletePromoted(dry_run));
  if (orphans_.empty() && (had_begun || !unfinished_.ok())) co_return co_await Finish(dry_run);
  if (orphans_.empty())
    co_return absl::NotFoundError(
        absl::StrCat("broker ", config_.broker.value,
                     " is not running, but no topic of the target lost its leader because of that"));
  SLIP_CO_RETURN_IF_ERROR(co_await Persist(&LostLink::ChooseLeaders));
  SLIP_CO_RETURN_IF_ERROR(co_await FindProducers());
  TellPlan();
  if (!dry_run) SLIP_CO_RETURN_IF_ERROR(co_await Persist(&LostLink::SkipProducerIds));
  for (const BrokerId broker : AbsentBrokers(image_, config_.broker)) tell_(DescribeAbsentBroker(broker));
  if (dry_run) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(co_await Elect());
  const absl::Status aborted = co_await AbortTransactions();
  tell_("the target's own brokers lead: clients may write there now");
  const absl::Status restored = co_await RestoreSettings();
  const absl::Status checked = co_await CheckNoTransactionHangs();
  unfinished_.Update(Annotate(aborted, "end the open transactions with kafka-transactions.sh abort"));
  unfinished_.Update(restored);
  unfinished_.Update(checked);
  co_return co_await Finish(dry_run);
}

asio::awaitable<absl::Status> LostLink::CheckNothingIsLost() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(std::chrono::seconds(0)));
  co_return CheckImageNeedsNoLog();
}

absl::Status LostLink::CheckImageNeedsNoLog() const {
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions)
      if (DependsOnLink(partition))
        return absl::FailedPreconditionError(absl::StrCat(
            "the log dir is empty, but only broker ", config_.broker.value, " was in sync in ",
            partition.partition.ToString(), " of the target. If another process is broker ", config_.broker.value,
            ", choose another node.id. Otherwise mount the log dir's disk, or if the disk is lost, run ",
            "slipstream mirror promote --without-source"));
  return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<bool>> LostLink::HasCopies() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kAskForCopiesWait));
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions)
      if (DependsOnLink(partition) || IsCopyOfLink(partition)) co_return true;
  co_return false;
}

asio::awaitable<absl::StatusOr<const ClusterImage*>> LostLink::ReadImage() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kDryRunWait));
  co_return &image_;
}

asio::awaitable<absl::Status> LostLink::ReadMetadata(std::chrono::seconds patience) {
  asio::steady_timer timer(io_, patience);
  if (patience.count() > 0)
    timer.async_wait([this](const boost::system::error_code& error) {
      if (!error) reading_.Cancel();
    });
  absl::StatusOr<CommittedMetadata> next = co_await metadata_.Next();
  if (absl::IsCancelled(next.status()))
    co_return absl::UnavailableError(
        absl::StrCat("no controller of the target has responded for ", patience.count(), " s"));
  if (!next.ok()) co_return next.status();
  if (next->is_whole) image_ = ClusterImage(config_.broker);
  for (MetadataRecord& record : next->records) image_.Apply(std::move(record));
  live_.cluster_id = metadata_connection_.cluster_id();
  live_.brokers = LiveBrokers(image_, config_.inter_broker_listener, config_.broker);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::WaitUntilFenced() {
  if (!image_.IsAlive(config_.broker)) co_return absl::OkStatus();
  tell_(absl::StrCat("the target's controller still considers broker ", config_.broker.value,
                     " (the link) alive: waiting until it notices that the broker is gone"));
  const auto end = std::chrono::steady_clock::now() + kStepMax;
  while (image_.IsAlive(config_.broker)) {
    if (std::chrono::steady_clock::now() > end)
      co_return absl::FailedPreconditionError(absl::StrCat("broker ", config_.broker.value,
                                                           " of the target is alive: if a link runs on another ",
                                                           "machine, run promote there, else stop that broker"));
    SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::Persist(asio::awaitable<absl::Status> (LostLink::*step)()) {
  Retries retries(io_, {kStepMax});
  retries.KeepFresh([this] { return ReadMetadata(kStepMax); });
  const Retries::Step attempt = [this, step] { return (this->*step)(); };
  co_return co_await retries.Persist(attempt);
}

asio::awaitable<absl::Status> LostLink::SkipProducerIds() {
  // Any registered broker may ask for producer ids.
  const auto self = image_.brokers().find(config_.broker);
  if (self == image_.brokers().end() || producers_.empty()) co_return absl::OkStatus();
  UsedUpIds used_up;
  TargetProducerIds ids(io_, config_, used_up, [] { return false; });
  SLIP_CO_RETURN_IF_ERROR(co_await ids.FindNext(self->second.epoch));
  int64_t highest = -1;
  for (const KnownProducer& producer : producers_)
    if (ids.IsWithinReach(producer.id)) highest = std::max(highest, producer.id);
  if (highest >= 0) {
    SLIP_CO_RETURN_IF_ERROR(co_await ids.SkipAtController(self->second.epoch, highest));
    for (const auto& [id, endpoint] : live_.brokers)
      SLIP_CO_RETURN_IF_ERROR(co_await ids.SkipAtBroker(id, endpoint, highest));
    tell_(absl::StrCat("new producers at the target get ids above ", highest));
  }
  for (KnownProducer& producer : producers_) producer.may_be_shared = ids.MayBeGivenOut(producer.id);
  co_return absl::OkStatus();
}

// The controller elects the first live replica, so the one with the most records becomes the first.
asio::awaitable<absl::Status> LostLink::Elect() {
  std::map<TopicPartition, std::vector<BrokerId>> wanted, reordered;
  std::vector<TopicPartition> partitions;
  partitions.reserve(orphans_.size());
  for (const Orphan& orphan : orphans_) {
    wanted[orphan.partition] = orphan.replicas;
    if (orphan.is_elected) continue;
    reordered[orphan.partition] = orphan.replicas;
    partitions.push_back(orphan.partition);
    noted_[orphan.partition] = {handed_over_.at(orphan.partition.topic).topic_id, orphan.end, orphan.replicas};
  }
  note_(noted_);
  SLIP_CO_RETURN_IF_ERROR(co_await Reassign(std::move(reordered)));
  SLIP_CO_ASSIGN_OR_RETURN(const auto refused,
                           co_await target_.ElectLeaders(ElectionType::kUnclean, std::move(partitions)));
  SLIP_CO_RETURN_IF_ERROR(FirstRefusal("elect a leader of", refused));
  co_return co_await Leave(std::move(wanted));
}

asio::awaitable<absl::Status> LostLink::Reassign(std::map<TopicPartition, std::vector<BrokerId>> replicas) {
  SLIP_CO_ASSIGN_OR_RETURN(auto refused, co_await target_.Reassign(std::move(replicas)));
  std::erase_if(refused,
                [](const RefusedPartition& one) { return one.error == KafkaError::kNoReassignmentInProgress; });
  co_return FirstRefusal("reassign", refused);
}

asio::awaitable<absl::Status> LostLink::Leave(std::map<TopicPartition, std::vector<BrokerId>> wanted) {
  const auto end = std::chrono::steady_clock::now() + kStepMax;
  InterruptibleSleep pause(io_.get_executor());
  while (true) {
    std::map<TopicPartition, std::vector<BrokerId>> next;
    bool is_done = true;
    for (const auto& [name, replicas] : wanted) {
      const AssignedPartition* const partition = image_.Find(name);
      if (partition == nullptr) continue;  // deleted
      const LeavingReplica leaving = LeavingReplica::Of(image_, *partition, config_.broker, replicas);
      if (leaving.is_done()) continue;
      if (auto step = leaving.NextReassignment()) next[name] = *std::move(step);
      // The failover must not wait for a promoted topic whose own brokers are down.
      is_done = is_done && partition->leader < BrokerId{0} && !DependsOnLink(*partition);
    }
    SLIP_CO_RETURN_IF_ERROR(co_await Reassign(std::move(next)));
    if (is_done) co_return absl::OkStatus();
    if (std::chrono::steady_clock::now() > end)
      co_return absl::DeadlineExceededError(absl::StrCat(
          "after ", kStepMax.count(), " s there are still topics without a new leader: run promote again"));
    co_await pause.For(kTryAgain);
    SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  }
}

asio::awaitable<absl::Status> LostLink::AbortTransactions() {
  for (const KnownProducer& producer : producers_)
    if (producer.is_to_abort() || producer.is_to_fence()) SLIP_CO_RETURN_IF_ERROR(co_await Abort(producer));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::Abort(const KnownProducer& producer) {
  const TopicPartition& partition = producer.in->partition;
  const ProducerStamp stamp{producer.id, static_cast<int16_t>(producer.epoch + (producer.is_to_fence() ? 1 : 0))};
  const BrokerId leader = LeaderOf(*producer.in);
  Retries retries(io_, {kStepMax});
  while (true) {
    SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error,
                             co_await target_.AbortTransaction(leader, partition, stamp, producer.coordinator_epoch));
    if (error == KafkaError::kNone) co_return absl::OkStatus();
    // The broker may not know yet that it leads.
    bool goes_on = IsRetriable(error) || NeedsMetadataRefresh(error);
    if (goes_on) goes_on = co_await retries.AwaitNextTry();
    if (!goes_on) co_return Refusal("abort a transaction in", partition, error, std::nullopt);
  }
}

asio::awaitable<absl::Status> LostLink::RestoreSettings() {
  std::set<std::string> topics;
  for (const Orphan& orphan : orphans_)
    if (image_.FindTopic(orphan.partition.topic) != nullptr) topics.insert(orphan.partition.topic);
  std::vector<std::string> copies(topics.begin(), topics.end());
  co_return co_await GiveSourceSettings(brokers_, std::move(copies), SettingsByTopic(), absl::OkStatus(), tell_);
}

asio::awaitable<absl::Status> LostLink::Finish(bool dry_run) {
  if (dry_run) co_return unfinished_;
  SLIP_CO_RETURN_IF_ERROR(Annotate(unfinished_, "the cut-over is not complete, run promote again"));
  if (const std::string kept = WarnOfKeptReplicas(image_, config_.broker); !kept.empty()) {
    tell_(kept);
    co_return absl::OkStatus();
  }
  const absl::Status unregistered = co_await target_.UnregisterBroker(config_.broker);
  if (unregistered.ok()) tell_(absl::StrCat("broker ", config_.broker.value, " has left the cluster"));
  co_return absl::OkStatus();
}

}  // namespace slipstream
