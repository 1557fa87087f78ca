#include "link/promote/lost_link.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/steady_timer.hpp>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "link/promote/leaving_replica.h"
#include "link/promote/promoted_notes.h"
#include "link/topics/source_settings.h"
#include "link/topics/topic_placement.h"
#include "log/status.h"
#include "session/wire/entry_of.h"
#include "session/wire/messages/list_offsets.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kStepMax{60}, kDryRunWait{3}, kAskForCopiesWait{10};
constexpr std::chrono::milliseconds kTryAgain{200};
constexpr int kTriesToReadNotes = 25;
constexpr size_t kToldMax = 20;  // partitions that are named
// A request of this replica id is answered by any replica, not only by the leader, and with its log end offset.
constexpr BrokerId kDebuggingReplica{-2};

absl::Status Refusal(absl::string_view what, const TopicPartition& partition, KafkaError error,
                     const std::optional<std::string>& why) {
  return absl::FailedPreconditionError(absl::StrCat("the target refuses to ", what, " ", partition.ToString(), ": ",
                                                    KafkaErrorName(error), why ? " " + *why : ""));
}

absl::Status FirstRefusal(absl::string_view what, const std::vector<RefusedPartition>& refused) {
  if (refused.empty()) return absl::OkStatus();
  return Refusal(what, refused.front().partition, refused.front().error, refused.front().why);
}

}  // namespace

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
  SLIP_CO_ASSIGN_OR_RETURN(const bool had_begun, co_await CompletePromoted(dry_run));
  if (orphans_.empty() && had_begun) {
    if (!dry_run) co_await Unregister();
    co_return absl::OkStatus();
  }
  if (orphans_.empty())
    co_return absl::NotFoundError(
        absl::StrCat("broker ", config_.broker.value, " has left no topic of the target without a leader"));
  SLIP_CO_RETURN_IF_ERROR(co_await Persist(&LostLink::ChooseLeaders));
  SLIP_CO_RETURN_IF_ERROR(co_await FindProducers());
  TellPlan();
  if (!dry_run) SLIP_CO_RETURN_IF_ERROR(co_await Persist(&LostLink::SkipProducerIds));
  for (const BrokerId broker : AbsentBrokers(image_, config_.broker)) tell_(DescribeAbsentBroker(broker));
  if (dry_run) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(co_await Elect());
  tell_("the target's own brokers lead: clients may write there now");
  const absl::Status aborted = co_await AbortTransactions();
  co_await RestoreSettings();
  SLIP_CO_RETURN_IF_ERROR(Annotate(aborted, "end the open transactions with kafka-transactions.sh abort"));
  co_await Unregister();
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::CheckNothingIsLost() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(std::chrono::seconds(0)));
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions)
      if (DependsOnLink(partition))
        co_return absl::FailedPreconditionError(absl::StrCat(
            "the log dir is empty, but only broker ", config_.broker.value, " was in sync in ",
            partition.partition.ToString(), " of the target. If its disk is not mounted, mount it. If the log dir is ",
            "lost, run slipstream mirror promote --without-source: then the target's other replicas lead"));
  co_return absl::OkStatus();
}

asio::awaitable<absl::StatusOr<bool>> LostLink::HasCopies() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kAskForCopiesWait));
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions)
      if (DependsOnLink(partition)) co_return true;
  co_return false;
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> LostLink::ListOtherTopics() {
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kDryRunWait));
  std::set<std::string> names;
  for (const auto& [id, topic] : image_.topics())
    if (!topic.partitions.empty() && !topic.partitions.begin()->second.HasReplica(config_.broker))
      names.insert(topic.name);
  co_return names;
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
  tell_(absl::StrCat("the target's controller takes broker ", config_.broker.value,
                     ", the link's, for alive: waiting until it notices that the broker is gone"));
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

// Clusters with eligible leader replicas (KIP-966) remove even the last member from the ISR when it dies.
bool LostLink::DependsOnLink(const AssignedPartition& partition) const {
  const auto is_self = [this](BrokerId broker) { return broker == config_.broker; };
  return std::ranges::any_of(partition.replicas, is_self) && !std::ranges::all_of(partition.replicas, is_self) &&
         std::ranges::all_of(partition.isr, is_self);
}

void LostLink::FindOrphans() {
  for (const auto& [id, topic] : image_.topics()) {
    for (const auto& [number, partition] : topic.partitions) {
      if (partition.leader >= BrokerId{0} || !DependsOnLink(partition)) continue;
      NoteHandedOver(topic.name);
      Orphan& orphan = orphans_.emplace_back(partition.partition);
      for (const BrokerId replica : partition.replicas)
        if (replica != config_.broker && image_.brokers().contains(replica)) orphan.replicas.push_back(replica);
    }
  }
  std::ranges::sort(orphans_, {}, &Orphan::partition);
}

void LostLink::AddElected() {
  std::set<TopicPartition> without_leader;
  for (const Orphan& orphan : orphans_) without_leader.insert(orphan.partition);
  for (const auto& [name, lost] : noted_) {
    const AssignedPartition* const partition = image_.Find(name);
    if (partition == nullptr || partition->topic_id != lost.topic_id || without_leader.contains(name)) continue;
    NoteHandedOver(name.topic);
    orphans_.push_back({name, lost.replicas, lost.end, /*is_elected=*/true});
  }
}

BrokerId LostLink::LeaderOf(const Orphan& orphan) const {
  const AssignedPartition* const partition = orphan.is_elected ? image_.Find(orphan.partition) : nullptr;
  return partition == nullptr ? orphan.replicas.front() : partition->leader;
}

void LostLink::NoteHandedOver(const std::string& topic) {
  handed_over_[topic] = {.link = {kUnknownSourceCluster, topic, Uuid()},
                         .topic_id = image_.FindTopic(topic)->id,
                         .broker = config_.broker,
                         .ends = {}};
}

asio::awaitable<absl::Status> LostLink::Persist(asio::awaitable<absl::Status> (LostLink::*step)()) {
  const auto end = std::chrono::steady_clock::now() + kStepMax;
  InterruptibleSleep pause(io_.get_executor());
  while (true) {
    const absl::Status result = co_await (this->*step)();
    if (!IsRetriable(result) || std::chrono::steady_clock::now() > end) co_return result;
    co_await pause.For(kTryAgain);
    SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  }
}

asio::awaitable<absl::Status> LostLink::ChooseLeaders() {
  std::map<BrokerId, ListOffsetsRequest> requests;
  for (const Orphan& orphan : orphans_) {
    for (const BrokerId replica : orphan.replicas) {
      if (orphan.is_elected || !image_.IsAlive(replica)) continue;
      ListOffsetsRequest& request = requests[replica];
      request.replica_id = kDebuggingReplica;
      EntryOf(orphan.partition.topic, request.topics)
          .partitions.push_back({orphan.partition.partition, LeaderEpoch{-1}, kLatestTimestamp});
    }
  }
  std::map<TopicPartition, std::map<BrokerId, Offset>> ends;
  for (const auto& [broker, request] : requests) {
    ListOffsetsResponse response;
    SLIP_CO_RETURN_IF_ERROR(co_await CallVia(target_.ConnectTo(broker), request, response));
    for (const ListOffsetsTopicResponse& topic : response.topics)
      for (const ListOffsetsPartitionResponse& partition : topic.partitions)
        if (partition.error_code == KafkaError::kNone)
          ends[{topic.name, partition.partition_index}][broker] = partition.offset;
  }
  for (Orphan& orphan : orphans_) {
    if (orphan.is_elected) continue;
    std::map<BrokerId, Offset>& of_replicas = ends[orphan.partition];
    std::ranges::stable_sort(orphan.replicas, std::greater<>(), [&](BrokerId replica) { return of_replicas[replica]; });
    if (!orphan.replicas.empty()) orphan.end = of_replicas[orphan.replicas.front()];
    const auto absent = std::ranges::find_if(orphan.replicas, [this](BrokerId id) { return !image_.IsAlive(id); });
    if (orphan.end < Offset{0} && absent != orphan.replicas.end())
      co_return absl::FailedPreconditionError(absl::StrCat("no live broker of the target has a log of ",
                                                           orphan.partition.ToString(), ": start broker ",
                                                           absent->value, ", then try again"));
    if (orphan.end < Offset{0})
      co_return absl::FailedPreconditionError(
          absl::StrCat("no broker of the target has a log of ", orphan.partition.ToString(),
                       ": if the link made this topic just before it was lost, delete the topic, then try again"));
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::FindProducers() {
  std::map<BrokerId, std::vector<TopicPartition>> by_leader;
  std::map<TopicPartition, const Orphan*> by_name;
  for (const Orphan& orphan : orphans_) {
    if (orphan.end < Offset{0}) continue;
    if (LeaderOf(orphan) < BrokerId{0})
      co_return absl::UnavailableError(
          absl::StrCat(orphan.partition.ToString(), " has lost its new leader: start its brokers, then try again"));
    by_name[orphan.partition] = &orphan;
    by_leader[LeaderOf(orphan)].push_back(orphan.partition);
  }
  for (const auto& [broker, partitions] : by_leader) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto topics, co_await target_.DescribeProducers(broker, partitions));
    for (const DescribeProducersTopicResponse& topic : topics) {
      for (const DescribeProducersPartition& partition : topic.partitions) {
        const TopicPartition name{topic.name, partition.partition_index};
        if (partition.error_code != KafkaError::kNone)
          co_return Refusal("list the producers of", name, partition.error_code, partition.error_message);
        const Orphan* const orphan = by_name.at(name);
        for (const DescribedProducer& producer : partition.active_producers) {
          const Offset start = producer.current_txn_start_offset;
          // Since the election, the target's own producers may have begun transactions.
          if (orphan->is_elected && (start < Offset{0} || start >= orphan->end)) continue;
          producers_.push_back({orphan, producer.producer_id, static_cast<int16_t>(producer.producer_epoch),
                                std::max(producer.coordinator_epoch, 0), start >= Offset{0}});
        }
      }
    }
  }
  co_return absl::OkStatus();
}

void LostLink::TellPlan() const {
  const auto elected = static_cast<size_t>(std::ranges::count_if(orphans_, &Orphan::is_elected));
  if (elected > 0)
    tell_(absl::StrCat("an earlier promote has begun to hand over ", elected, " partitions: this one does the rest"));
  if (elected < orphans_.size()) TellOfElection(orphans_.size() - elected);
  if (const auto open = std::ranges::count_if(producers_, &KnownProducer::is_in_transaction); open > 0)
    tell_(absl::StrCat(open, " open transactions are aborted; the source may still commit them, ",
                       "and a failback with a mirror then saves their records"));
}

void LostLink::TellOfElection(size_t count) const {
  std::set<std::string> topics;
  for (size_t i = 0; i < count; ++i) topics.insert(orphans_[i].partition.topic);
  tell_(absl::StrCat("broker ", config_.broker.value, ", the link's, is lost, and with it the only in-sync replica of ",
                     count, " partitions in ", topics.size(), " topics: they have no leader"));
  tell_("an unclean election makes the replica with the most records the leader; records that no replica has are lost");
  if (!AbsentBrokers(image_, config_.broker).empty())
    tell_("records that only brokers which are down have are lost too");
  for (size_t i = 0; i < std::min(kToldMax, count); ++i)
    tell_(absl::StrCat(orphans_[i].partition.ToString(), ": broker ", orphans_[i].replicas.front().value,
                       " leads, from offset ", orphans_[i].end.value, " on clients write"));
  if (count > kToldMax) tell_(absl::StrCat("and ", count - kToldMax, " more"));
  tell_("nobody knows how many records of the source were still to be copied");
}

asio::awaitable<absl::Status> LostLink::SkipProducerIds() {
  // Any registered broker may ask for producer ids.
  const auto self = image_.brokers().find(config_.broker);
  if (self == image_.brokers().end() || producers_.empty()) co_return absl::OkStatus();
  TargetProducerIds ids(io_, config_, [] { return false; });
  SLIP_CO_RETURN_IF_ERROR(co_await ids.FindNext(self->second.epoch));
  int64_t highest = -1;
  for (const KnownProducer& producer : producers_)
    if (ids.IsWithinReach(producer.id)) highest = std::max(highest, producer.id);
  if (highest < 0) co_return absl::OkStatus();
  SLIP_CO_RETURN_IF_ERROR(co_await ids.SkipAtController(self->second.epoch, highest));
  for (const auto& [id, endpoint] : live_.brokers)
    SLIP_CO_RETURN_IF_ERROR(co_await ids.SkipAtBroker(id, endpoint, highest));
  tell_(absl::StrCat("new producers at the target get ids above ", highest));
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
    if (producer.is_in_transaction) SLIP_CO_RETURN_IF_ERROR(co_await Abort(producer));
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> LostLink::Abort(const KnownProducer& producer) {
  const TopicPartition& partition = producer.in->partition;
  const ProducerStamp stamp{producer.id, producer.epoch};
  const BrokerId leader = LeaderOf(*producer.in);
  const auto end = std::chrono::steady_clock::now() + kStepMax;
  InterruptibleSleep pause(io_.get_executor());
  while (true) {
    SLIP_CO_ASSIGN_OR_RETURN(const KafkaError error,
                             co_await target_.AbortTransaction(leader, partition, stamp, producer.coordinator_epoch));
    if (error == KafkaError::kNone) co_return absl::OkStatus();
    // The broker may not know yet that it leads.
    const bool may_pass = IsRetriable(error) || NeedsMetadataRefresh(error);
    if (!may_pass || std::chrono::steady_clock::now() > end)
      co_return Refusal("abort a transaction in", partition, error, std::nullopt);
    co_await pause.For(kTryAgain);
  }
}

asio::awaitable<void> LostLink::RestoreSettings() {
  std::set<std::string> topics;
  for (const Orphan& orphan : orphans_) topics.insert(orphan.partition.topic);
  std::vector<std::string> copies(topics.begin(), topics.end());
  co_await GiveSourceSettings(brokers_, std::move(copies), SettingsByTopic(), tell_);
}

// Their followers were in the ISR, so they have leaders, and FindOrphans does not see them.
asio::awaitable<absl::StatusOr<bool>> LostLink::CompletePromoted(bool dry_run) {
  absl::StatusOr<PromotedNotes> notes = co_await ReadPromotedNotes(brokers_, image_);
  InterruptibleSleep pause(io_.get_executor());
  for (int tries = 1; IsRetriable(notes.status()) && tries < kTriesToReadNotes; ++tries) {
    co_await pause.For(kTryAgain);
    notes = co_await ReadPromotedNotes(brokers_, image_);
  }
  if (!notes.ok()) {  // the failover must not wait for that
    tell_(absl::StrCat("a promote --topic that was interrupted is not completed: ", notes.status().message()));
    co_return false;
  }
  std::erase_if(*notes, [this](const auto& note) {
    return note.second.is_complete || note.second.topic.broker != config_.broker;
  });
  if (notes->empty()) co_return false;
  std::vector<std::string> names;
  std::map<TopicPartition, std::vector<BrokerId>> replicas;
  for (auto& [name, note] : *notes) {
    names.push_back(name);
    handed_over_[name] = note.topic;
    note.is_complete = true;
    for (const auto& [number, partition] : image_.FindTopic(name)->partitions) {
      if (!partition.HasReplica(config_.broker) || DependsOnLink(partition)) continue;
      for (const BrokerId replica : partition.replicas)
        if (replica != config_.broker && image_.brokers().contains(replica))
          replicas[partition.partition].push_back(replica);
    }
  }
  tell_(absl::StrCat("the cut-over of ", NameSomeTopics(names), " has begun, and is completed too"));
  if (dry_run) co_return true;
  for (const auto& [name, wanted] : replicas)
    noted_.try_emplace(name, LostPartition{handed_over_.at(name.topic).topic_id, Offset{-1}, wanted});
  note_(noted_);
  SLIP_CO_RETURN_IF_ERROR(co_await Leave(std::move(replicas)));
  co_await GiveSourceSettings(brokers_, std::move(names), SettingsByTopic(), tell_);
  if (const absl::Status stored = co_await StorePromotedNotes(brokers_, *std::move(notes)); !stored.ok())
    tell_(absl::StrCat("the target's notes of the promoted topics are not up to date: ", stored.message()));
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  co_return true;
}

asio::awaitable<void> LostLink::Unregister() {
  for (const auto& [id, topic] : image_.topics())
    for (const auto& [number, partition] : topic.partitions)
      if (partition.HasReplica(config_.broker)) co_return;
  const absl::Status unregistered = co_await target_.UnregisterBroker(config_.broker);
  if (unregistered.ok()) tell_(absl::StrCat("broker ", config_.broker.value, " has left the cluster"));
}

}  // namespace slipstream
