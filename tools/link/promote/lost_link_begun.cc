// What a LostLink does about cut-overs that the link had begun. Their followers were in the ISR, so one of them leads.
#include <absl/strings/str_cat.h>

#include <utility>

#include "log/base/status.h"
#include "session/client/retries.h"
#include "tools/link/promote/lost_link.h"
#include "tools/link/promote/promoted_notes.h"
#include "tools/link/topics/source_settings.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {
namespace {

constexpr RetryLimit kTriesToReadNotes{.time = std::chrono::seconds(5), .tries = 25};

}  // namespace

asio::awaitable<absl::StatusOr<bool>> LostLink::CompletePromoted(bool dry_run) {
  Retries retries(io_, kTriesToReadNotes);
  absl::StatusOr<PromotedNotes> notes = co_await ReadPromotedNotes(brokers_, image_);
  while (IsRetriable(notes.status())) {
    if (const bool goes_on = co_await retries.AwaitNextTry(); !goes_on) break;
    notes = co_await ReadPromotedNotes(brokers_, image_);
  }
  if (!notes.ok()) {  // the failover must not wait for that
    tell_(absl::StrCat("a promote --topic that was interrupted is not completed: ", notes.status().message()));
    if (IsRetriable(notes.status())) unfinished_.Update(notes.status());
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
      if (std::vector<BrokerId> others = OtherReplicas(partition); !others.empty())
        replicas[partition.partition] = std::move(others);
    }
  }
  tell_(absl::StrCat("the cut-over of ", NameSomeTopics(names), " has begun, and is completed too"));
  if (dry_run) co_return true;
  for (const auto& [name, wanted] : replicas)
    noted_.try_emplace(name, LostPartition{handed_over_.at(name.topic).topic_id, Offset{-1}, wanted});
  note_(noted_);
  SLIP_CO_RETURN_IF_ERROR(co_await Leave(std::move(replicas)));
  const absl::Status given =
      co_await GiveSourceSettings(brokers_, std::move(names), SettingsByTopic(), absl::OkStatus(), tell_);
  unfinished_.Update(given);
  if (given.ok()) {
    const absl::Status stored = co_await StorePromotedNotes(brokers_, *std::move(notes));
    if (!stored.ok()) tell_(absl::StrCat("the target's list of promoted topics is not up to date: ", stored.message()));
  }
  SLIP_CO_RETURN_IF_ERROR(co_await ReadMetadata(kStepMax));
  co_return true;
}

// It aborts none: a transaction of the target's own clients is unknown too while its coordinator is down.
asio::awaitable<absl::Status> LostLink::CheckNoTransactionHangs() {
  std::map<int64_t, TopicPartition> open;
  std::vector<int64_t> ids;
  for (const KnownProducer& producer : producers_)
    if (producer.is_in_transaction && !producer.is_to_abort() &&
        open.emplace(producer.id, producer.in->partition).second)
      ids.push_back(producer.id);
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer listed, co_await brokers_.ListTransactions(std::move(ids)));
  for (const auto& [id, partition] : open)
    if (listed.at(id).state.empty())
      co_return absl::FailedPreconditionError(
          absl::StrCat("no coordinator of the target knows the open transaction of producer ", id, " in ",
                       partition.ToString(), "; end it with kafka-transactions.sh find-hanging and abort"));
  co_return absl::OkStatus();
}

}  // namespace slipstream
