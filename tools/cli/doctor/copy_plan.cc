#include "tools/cli/doctor/copy_plan.h"

#include <system_error>

#include "log/base/topic_partition.h"
#include "settings/printable.h"
#include "tools/cli/output/amounts.h"
#include "tools/cli/output/json_line.h"
#include "tools/cli/output/print.h"
#include "tools/common/exit_code.h"

namespace slipstream {

absl::Status PrintCopyPlan(const FollowConfig& config, const TopicChoice& choice, const std::string& destination,
                           bool json, std::vector<std::string>* chosen) {
  if (!choice.patterns.ok()) return WithExitCode(choice.patterns.status(), ExitCode::kUsage);
  absl::Status failure;
  const ReportFinding report = ReportTroubles(failure);
  ClusterCheckup checkup(config, report, ClusterUse::kAny);
  if (!checkup.Find()) {
    failure.Update(CannotStart(absl::UnavailableError("the cluster names no broker")));
    return failure;
  }
  const std::vector<std::string> topics = ChooseTopics(checkup, choice);
  if (chosen != nullptr) *chosen = topics;
  for (const std::string& topic : topics) {
    const size_t partitions = checkup.metadata().topics.at(topic).partitions.size();
    if (json)
      PrintJsonLine({{"type", "topic"}, {"source", topic}, {"partitions", partitions}});
    else
      PrintTo(stdout, "{} ({}) -> {}\n", Printable(topic), PartitionsAtTerminal(partitions), destination);
  }
  if (topics.empty())
    failure.Update(CannotStart(absl::NotFoundError("no topic would be copied; check --topic and --exclude")));
  else
    checkup.ReadTopics(topics);
  return failure;
}

std::set<std::string> TopicsInLogDirs(const std::vector<std::filesystem::path>& log_dirs) {
  std::set<std::string> topics;
  for (const std::filesystem::path& log_dir : log_dirs) {
    std::error_code error;
    for (std::filesystem::directory_iterator each(log_dir, error), end; !error && each != end; each.increment(error))
      if (const auto partition = ParsePartitionDirectoryName(each->path().filename().string()); partition.ok())
        topics.insert(partition->topic);
  }
  return topics;
}

}  // namespace slipstream
