#include "tools/link/copy_leadership.h"

#include "log/base/check.h"

namespace slipstream {

HostedPartition* CopyLeadership::Led(const TopicPartition& target) const {
  HostedPartition* const hosted = catalog_.FindPartition(target);
  return hosted == nullptr || hosted->leaving ? nullptr : hosted;
}

bool CopyLeadership::IsAloneInIsr(const TopicPartition& target) const {
  const AssignedPartition* const assigned = image_.Find(target);
  return assigned != nullptr && assigned->isr.size() == 1 && assigned->isr.front() == self_;
}

bool CopyLeadership::IsFinished(const std::string& topic) const {
  return !failback_ && WasFinishedFromSource(topic) &&
         image_.FindTopic(linked_.finished().at(topic).topic_id) != nullptr;
}

bool CopyLeadership::WasFinishedFromSource(const std::string& topic) const {
  const auto finished = linked_.finished().find(topic);
  if (finished == linked_.finished().end()) return false;
  const std::string& noted = finished->second.link.source_cluster;
  const std::string now = source_cluster_();
  return now.empty() || noted.empty() || noted == kUnknownSourceCluster || noted == now;
}

void CopyLeadership::GiveAway(const ChosenCopies& copies) {
  for (const std::string& topic : copies.names) SLIP_CHECK(!IsLinked(topic) || linked_.HasCutOverBegun(topic));
  given_away_.all = given_away_.all || copies.all;
  given_away_.names.insert(copies.names.begin(), copies.names.end());
}

void CopyLeadership::ForgetUnlinked() {
  std::erase_if(given_away_.names, [this](const std::string& topic) { return !IsLinked(topic); });
}

}  // namespace slipstream
