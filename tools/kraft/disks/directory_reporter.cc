#include "tools/kraft/disks/directory_reporter.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <map>
#include <utility>

#include "log/base/check.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kTellAgain{200};

std::string DescribeLostDisk(const AssignedPartition& replica) {
  const std::string log_dir = "the log dir with directory.id=" + replica.directory.value_or(Uuid()).ToString();
  if (replica.replicas.size() == 1)
    return absl::StrCat(log_dir,
                        " is treated as permanently lost: partitions that had their only replica there, such as ",
                        replica.partition.ToString(), ", begin again at offset 0. Keep its disk out of log.dirs");
  return absl::StrCat(log_dir, " is missing, and with it logs of this broker, such as the log of ",
                      replica.partition.ToString(), ": they are copied again. If a disk is not mounted, stop this ",
                      "broker and mount it; if you have just mounted one, this is the id of its mount point");
}

}  // namespace

std::string DescribeAwaitedDisk(const AssignedPartition& replica) {
  const std::string id = replica.directory.value_or(Uuid()).ToString();
  return absl::StrCat("the log dir with directory.id=", id, " is missing, and with it the only replica of ",
                      replica.partition.ToString(), ", which stays without a leader. Mount its disk and restart this ",
                      "broker; if the disk is gone for good, restart with lost.directory.ids=", id);
}

DirectoryReporter::DirectoryReporter(TaskGroup& owner, const KraftMemberConfig& config, LogManager& logs,
                                     std::function<void(const std::string&)> notice)
    : tasks_(owner),
      config_(config),
      logs_(logs),
      notice_(std::move(notice)),
      directories_(config.broker, logs.directory_ids(), config.lost_log_dirs),
      controller_(owner.io(), config.controllers, config.controller_client),
      changed_(owner.io().get_executor()),
      pause_(tasks_) {
  tasks_.CloseOnCancel(controller_);
  tasks_.OnCancel([this] { changed_.NotifyAll(); });
}

void DirectoryReporter::Look(const ClusterImage& image, const ClusterChanges& changes) {
  SLIP_CHECK(image.brokers().contains(config_.broker));
  const RegisteredBroker& self = image.brokers().at(config_.broker);
  const auto look = [&](const AssignedPartition& partition) {
    if (partition.HasReplica(config_.broker))
      directories_.Look(partition, logs_.directory_id(partition.partition), self.fenced);
  };
  if (std::exchange(epoch_, self.epoch) >= 0) {
    for (const auto& [name, before] : changes.partitions)
      if (const AssignedPartition* const partition = image.Find(name.first, name.second)) look(*partition);
  } else {
    for (const auto& [id, topic] : image.topics())
      for (const auto& [number, partition] : topic.partitions) look(partition);
    if (config_.mode != MemberMode::kPassive) ReportMissing(image);  // a passive broker never leads anyway
  }
  if (!directories_.empty()) changed_.NotifyAll();
}

void DirectoryReporter::LeaveIsr(const AssignedPartition& replica) {
  directories_.LeaveIsr(replica, logs_.directory_id(replica.partition));
  changed_.NotifyAll();
}

// Prints one line for each missing log dir, with the replica that is worst off.
void DirectoryReporter::ReportMissing(const ClusterImage& image) const {
  std::map<Uuid, const AssignedPartition*> examples;
  for (const auto& [id, topic] : image.topics()) {
    for (const auto& [number, partition] : topic.partitions) {
      if (!partition.HasReplica(config_.broker) || !directories_.IsLost(partition)) continue;
      const AssignedPartition*& example = examples[partition.directory.value_or(Uuid())];
      if (example == nullptr || partition.replicas.size() == 1) example = &partition;
    }
  }
  for (const auto& [id, example] : examples)
    notice_(directories_.AwaitsItsDisk(*example) ? DescribeAwaitedDisk(*example) : DescribeLostDisk(*example));
}

asio::awaitable<void> DirectoryReporter::Run(std::function<void()> on_reported) {
  bool reported = false;
  while (!tasks_.cancelled()) {
    if (directories_.empty()) {
      co_await changed_.Wait();
      continue;
    }
    const absl::Status taken = co_await SendAssignments();
    if (tasks_.cancelled()) break;
    if (taken.ok()) {
      on_reported();
      continue;
    }
    controller_.Drop();  // another controller may be active now
    if (!std::exchange(reported, true))
      notice_(absl::StrCat("the controller does not know yet which log dirs hold the replicas of this broker: ",
                           taken.message(), "; trying again"));
    co_await pause_.For(kTellAgain);
  }
}

asio::awaitable<absl::Status> DirectoryReporter::SendAssignments() {
  AssignReplicasToDirsRequest request = directories_.NextRequest();
  request.broker_epoch = epoch_;
  AssignReplicasToDirsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await controller_.Call(request, response));
  if (response.error_code != KafkaError::kNone) co_return absl::UnavailableError(KafkaErrorName(response.error_code));
  directories_.OnTold(request);  // a replica with an error of its own is none of this broker's any more
  co_return absl::OkStatus();
}

}  // namespace slipstream
