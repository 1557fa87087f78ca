#include "tool/doctor/mirror_checks.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "log/status.h"
#include "mirror/position/position_store.h"
#include "mirror/topics/kept_names.h"
#include "mirror/topics/topic_origins.h"
#include "tool/doctor/advice.h"
#include "tool/doctor/cluster_checks.h"
#include "tool/doctor/mirror_rights.h"

namespace slipstream {
namespace {

FollowConfig WayTo(const MirroredCluster& cluster) {
  FollowConfig config;
  config.bootstrap = cluster.bootstrap;
  config.client = cluster.client;
  return config;
}

// As kafka-acls writes it.
const char* NameOf(AclOperation operation) {
  switch (operation) {
    case AclOperation::kRead: return "Read";
    case AclOperation::kWrite: return "Write";
    case AclOperation::kAlter: return "Alter";
    case AclOperation::kDescribeConfigs: return "DescribeConfigs";
    case AclOperation::kAlterConfigs: return "AlterConfigs";
    default: return "All";
  }
}

class MirrorCheckup {
 public:
  MirrorCheckup(MirrorConfig& config, const ReportFinding& of_source, const ReportFinding& of_target)
      : config_(config),
        way_to_source_(WayTo(config.source)),
        way_to_target_(WayTo(config.target)),
        source_(way_to_source_, of_source, ClusterUse::kMirrorSource),
        target_(way_to_target_, of_target, ClusterUse::kMirrorTarget) {}

  void Run() {
    std::vector<std::string> topics;
    if (source_.Find()) {
      topics = ChooseTopics(source_, {.patterns = config_.topics, .exclude = config_.exclude});
      if (topics.empty())
        source_.Report(
            {.check = "topics", .health = Health::kWarning, .text = "none is copied: see topics in the file"});
      source_.ReadTopics(topics);
      source_.ReportRate(CountPartitions(source_.metadata(), topics));
      CheckSourceRights(topics);
    }
    if (!target_.Find()) return;
    if (const std::optional<std::string> kept = KeepNamesOfCopies(source_.metadata(), target_.metadata(), config_))
      target_.Report({.check = "topics", .health = Health::kWarning, .text = *kept});
    std::vector<std::string> copies;
    for (const std::string& topic : topics) copies.push_back(config_.topic_prefix + topic);
    std::vector<std::string> existing;
    std::ranges::copy_if(copies, std::back_inserter(existing),
                         [this](const std::string& copy) { return target_.metadata().topics.contains(copy); });
    target_.ReadTopics(existing);
    target_.ReportRate(CountPartitions(source_.metadata(), topics));
    CheckTargetRights(copies);
    std::vector<std::string> groups = {kOriginsGroup};
    if (const std::string& source = source_.metadata().cluster_id; !source.empty())
      groups.push_back(absl::StrCat(kMirrorGroups, "positions.", source, ".", target_.metadata().cluster_id));
    CheckGroups(target_, groups, /*describe=*/false);
  }

 private:
  void CheckSourceRights(const std::vector<std::string>& topics) {
    TopicRights rights;
    const absl::Status asked = source_.Ask([&](ClusterClient& cluster) {
      return AskForRights(cluster, topics, {AclOperation::kDescribeConfigs}, rights);
    });
    if (!asked.ok()) return ReportSilence(source_, "settings", asked);
    for (const auto& [operation, refused] : rights.refused)
      source_.Report(
          {.check = "settings",
           .health = Health::kFailed,
           .text = absl::StrCat(
               "this client may not see the settings of ", ListTopics(refused), ", with which copies are created: ",
               HowToAllow(source_.address(), source_.security(), {NameOf(operation)}, {.names = refused}))});
    CheckGroups(source_, {kOriginsGroup}, /*describe=*/true);
  }

  void CheckTargetRights(const std::vector<std::string>& copies) {
    TopicRights rights;
    std::vector<AclOperation> operations = {AclOperation::kWrite, AclOperation::kAlter};
    if (config_.copy_settings) operations.push_back(AclOperation::kAlterConfigs);
    const absl::Status asked =
        target_.Ask([&](ClusterClient& cluster) { return AskForRights(cluster, copies, operations, rights); });
    if (!asked.ok()) return ReportSilence(target_, "write", asked);
    if (!rights.hidden.empty())
      target_.Report({.check = "describe",
                      .health = Health::kFailed,
                      .text = absl::StrCat("this client may not describe ", ListTopics(rights.hidden), ": ",
                                           Allow(AllOperations(), rights.hidden))});
    for (const auto& [operation, refused] : rights.refused)
      if (operation == AclOperation::kWrite)
        target_.Report({.check = "write",
                        .health = Health::kFailed,
                        .text = absl::StrCat("this client may not write to ", ListTopics(refused), ": ",
                                             Allow({NameOf(operation)}, refused))});
      else
        target_.Report(
            {.check = "change",
             .health = Health::kWarning,
             .text = absl::StrCat("this client may not ",
                                  operation == AclOperation::kAlter ? "add partitions to " : "change the settings of ",
                                  ListTopics(refused), ": ", Allow({NameOf(operation)}, refused))});
    const size_t there = copies.size() - rights.missing.size() - rights.hidden.size();
    if (there > 0 && !rights.refused.contains(AclOperation::kWrite))
      target_.Report({.check = "write",
                      .text = rights.are_told ? absl::StrCat("allowed for all copies that are there: ", there)
                                              : "this cluster does not tell clients what they may do"});
    CheckCreation(rights.missing);
  }

  void CheckCreation(const std::vector<std::string>& missing) {
    if (missing.empty()) return;
    std::vector<CreatableTopic> topics;
    for (const std::string& copy : missing) {
      const TopicMetadata& topic = source_.metadata().topics.at(copy.substr(config_.topic_prefix.size()));
      topics.push_back({.name = copy,
                        .num_partitions = static_cast<int32_t>(topic.partitions.size()),
                        .replication_factor = config_.replication_factor});
    }
    std::vector<CreatableTopicResult> refused;
    const absl::Status asked =
        target_.Ask([&](ClusterClient& cluster) { return TryToCreate(target_, cluster, topics, refused); });
    if (!asked.ok()) return ReportSilence(target_, "create", asked);
    std::vector<std::string> forbidden;
    std::map<std::string, std::vector<std::string>> others;  // by the target's reason
    for (const CreatableTopicResult& topic : refused) {
      if (topic.error_code == KafkaError::kTopicAuthorizationFailed ||
          topic.error_code == KafkaError::kClusterAuthorizationFailed)
        forbidden.push_back(topic.name);
      else
        others[absl::StrCat(KafkaErrorName(topic.error_code), topic.error_message ? ": " : "",
                            topic.error_message.value_or(""))]
            .push_back(topic.name);
    }
    if (!forbidden.empty())
      target_.Report({.check = "create",
                      .health = Health::kFailed,
                      .text = absl::StrCat("this client may not create ", ListTopics(forbidden), ": ",
                                           Allow(AllOperations(), forbidden))});
    for (const auto& [reason, names] : others)
      target_.Report({.check = "create",
                      .health = Health::kFailed,
                      .text = absl::StrCat("the cluster would refuse to create ", ListTopics(names), ": ", reason)});
    if (refused.empty())
      target_.Report(
          {.check = "create", .text = absl::StrCat("the mirror can create the missing copies: ", missing.size())});
  }

  static void CheckGroups(ClusterCheckup& cluster, const std::vector<std::string>& groups, bool describe) {
    std::vector<std::string> refused;
    const absl::Status asked =
        cluster.Ask([&](ClusterClient& client) { return AskForGroups(client, groups, describe, refused); });
    if (!asked.ok()) return ReportSilence(cluster, "groups", asked);
    if (refused.empty())
      cluster.Report({.check = "groups", .text = "the mirror can use its own groups"});
    else
      cluster.Report(
          {.check = "groups",
           .health = Health::kWarning,
           .text = absl::StrCat("this client may not ", describe ? "describe" : "read", " ", ListTopics(refused),
                                ", where mirrors keep what they know about their copies: ",
                                HowToAllow(cluster.address(), cluster.security(), {describe ? "Describe" : "Read"},
                                           {.names = {kMirrorGroups}, .flag = "--group", .are_prefixes = true}))});
  }

  static void ReportSilence(const ClusterCheckup& cluster, const char* check, const absl::Status& why) {
    cluster.Report({.check = check, .health = Health::kWarning, .text = absl::StrCat("not known: ", why.message())});
  }

  // What a mirror does with a copy from its creation on.
  static std::vector<std::string> AllOperations() { return {"Create", "Read", "Write", "Alter", "AlterConfigs"}; }

  // With a prefix one rule is enough for all copies, later ones too.
  std::string Allow(const std::vector<std::string>& operations, const std::vector<std::string>& copies) const {
    const std::string& prefix = config_.topic_prefix;
    return HowToAllow(
        target_.address(), target_.security(), operations,
        {.names = prefix.empty() ? copies : std::vector<std::string>{prefix}, .are_prefixes = !prefix.empty()});
  }

  MirrorConfig& config_;
  const FollowConfig way_to_source_, way_to_target_;
  ClusterCheckup source_, target_;
};

}  // namespace

void CheckMirror(MirrorFlow& flow, const ReportFinding& report) {
  const auto about = [&](const std::string& cluster) -> ReportFinding {
    return [&report, &flow, cluster](Finding finding) {
      finding.flow = flow.name;
      finding.cluster = cluster;
      report(finding);
    };
  };
  const ReportFinding of_source = about(flow.config.mirror_maker.source),
                      of_target = about(flow.config.mirror_maker.target);
  MirrorCheckup(flow.config, of_source, of_target).Run();
}

}  // namespace slipstream
