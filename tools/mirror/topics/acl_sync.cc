#include "tools/mirror/topics/acl_sync.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <boost/asio/this_coro.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

#include "log/base/async_event.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "session/admin/request_parts.h"
#include "session/admin/topic_facts.h"
#include "session/client/retries.h"
#include "tools/mirror/topics/created_acls.h"

namespace slipstream {
namespace {

// A broker shows a new ACL only after the controller has sent it there.
constexpr RetryLimit kAclReadTries{.time = std::chrono::milliseconds(750), .tries = 4};
constexpr size_t kAclsNamedMax = 3;
constexpr std::chrono::seconds kBetweenAclReads{1};  // a broker that has just started may list too few

const char* AclOperationText(AclOperation operation) {
  switch (operation) {
    case AclOperation::kAny: return "ANY";
    case AclOperation::kAll: return "ALL";
    case AclOperation::kRead: return "READ";
    case AclOperation::kWrite: return "WRITE";
    case AclOperation::kCreate: return "CREATE";
    case AclOperation::kDelete: return "DELETE";
    case AclOperation::kAlter: return "ALTER";
    case AclOperation::kDescribe: return "DESCRIBE";
    case AclOperation::kClusterAction: return "CLUSTER_ACTION";
    case AclOperation::kDescribeConfigs: return "DESCRIBE_CONFIGS";
    case AclOperation::kAlterConfigs: return "ALTER_CONFIGS";
    case AclOperation::kIdempotentWrite: return "IDEMPOTENT_WRITE";
  }
  return "UNKNOWN";
}

AclCreation AclOfTopic(const std::string& topic, const AclDescription& acl) {
  return {.resource_type = AclResourceType::kTopic,
          .resource_name = topic,
          .principal = acl.principal,
          .host = acl.host,
          .operation = acl.operation,
          .permission_type = acl.permission_type};
}

// Returns all rules of the source's topics, with the names of their copies.
std::set<AclCreation> RenamedAcls(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics) {
  std::set<AclCreation> all;
  for (const auto& [from, to] : topics)
    for (const DescribeAclsResource& resource : source)
      if (AppliesToTopic(resource, from))
        for (const AclDescription& acl : resource.acls) all.insert(AclOfTopic(to, acl));
  return all;
}

// Returns the rules that name one of the copies literally, as those of a mirror do.
std::set<AclCreation> AclsOfCopies(const std::vector<DescribeAclsResource>& target, const MirroredTopics& topics) {
  std::set<std::string> copies;
  for (const auto& [from, to] : topics) copies.insert(to);
  std::set<AclCreation> all;
  for (const DescribeAclsResource& resource : target)
    if (resource.resource_type == AclResourceType::kTopic && resource.pattern_type == AclPatternType::kLiteral &&
        copies.contains(resource.resource_name))
      for (const AclDescription& acl : resource.acls) all.insert(AclOfTopic(resource.resource_name, acl));
  return all;
}

bool AllowsWriting(const AclCreation& acl) {
  return acl.permission_type == AclPermission::kAllow &&
         (acl.operation == AclOperation::kWrite || acl.operation == AclOperation::kAll);
}

std::string NameSomeAcls(const std::vector<AclCreation>& acls) {
  std::string text;
  for (size_t i = 0; i < std::min(acls.size(), kAclsNamedMax); ++i)
    absl::StrAppend(&text, i == 0 ? "" : ", ", PrintAcl(acls[i]));
  return text + AndMore(acls.size(), kAclsNamedMax);
}

enum class AccessWithoutAcl : uint8_t { kSuperUsers, kEveryone, kHidden };

// Returns who may use a topic without ACLs, given that this client does. Kafka lists the authorizer's settings if they
// are in the broker's file, but hides their values.
asio::awaitable<absl::StatusOr<AccessWithoutAcl>> ReadAccessWithoutAcl(Admin& cluster) {
  const std::vector<std::string> names = {"allow.everyone.if.no.acl.found", "super.users"};
  const std::vector<BrokerId> brokers = cluster.LiveBrokers();
  if (brokers.empty()) co_return absl::UnavailableError("the target lists no broker");
  const absl::StatusOr<DescribeConfigsResponse> response =
      co_await cluster.DescribeBrokerConfigs(brokers.front(), names);
  if (absl::IsUnimplemented(response.status())) co_return AccessWithoutAcl::kSuperUsers;
  if (!response.ok()) co_return response.status();
  bool may_be_open = false, has_super_users = false;
  for (const DescribeConfigsResult& result : response->results) {
    // A super user is never refused.
    if (result.error_code == KafkaError::kClusterAuthorizationFailed) co_return AccessWithoutAcl::kEveryone;
    if (result.error_code != KafkaError::kNone) co_return AccessWithoutAcl::kHidden;
    for (const DescribeConfigsResourceResult& each : result.configs) {
      if (each.name == names[0]) may_be_open = !absl::EqualsIgnoreCase(each.value.value_or(""), "false");
      if (each.name == names[1]) has_super_users = true;
    }
  }
  if (!may_be_open) co_return AccessWithoutAcl::kSuperUsers;
  co_return has_super_users ? AccessWithoutAcl::kHidden : AccessWithoutAcl::kEveryone;
}

// The first ACL of a topic that everybody may use locks out all others, the mirror too. Takes such ACLs out of
// `missing`, or only warns of them if the target hides who may use the topic. Returns the warning, or "". The arguments
// outlive the call.
asio::awaitable<absl::StatusOr<std::string>> GuardFirstAcls(Admin& target,
                                                            const std::vector<DescribeAclsResource>& there,
                                                            std::vector<AclCreation>& missing) {
  std::vector<AclCreation> first, others;
  for (const AclCreation& acl : missing) {
    const auto guards = [&acl](const DescribeAclsResource& each) {
      return !each.acls.empty() && AppliesToTopic(each, acl.resource_name);
    };
    (std::ranges::any_of(there, guards) ? others : first).push_back(acl);
  }
  if (first.empty()) co_return std::string();
  SLIP_CO_ASSIGN_OR_RETURN(const AccessWithoutAcl access, co_await ReadAccessWithoutAcl(target));
  if (access == AccessWithoutAcl::kSuperUsers) co_return std::string();
  if (access == AccessWithoutAcl::kHidden)
    co_return absl::StrCat("these are the first ACLs of a topic: ", NameSomeAcls(first), "; if the target has ",
                           "allow.everyone.if.no.acl.found=true, its producers and this mirror now need ACLs too");
  missing = std::move(others);
  co_return absl::StrCat("the first ACLs of a topic are not copied: ", NameSomeAcls(first), "; the target has ",
                         "allow.everyone.if.no.acl.found=true, so they would lock out its producers and this mirror; ",
                         "first create ACLs for those clients at the target");
}

}  // namespace

std::vector<AclCreation> AclsForTarget(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics) {
  std::set<AclCreation> wanted;
  for (AclCreation acl : RenamedAcls(source, topics)) {
    if (acl.operation == AclOperation::kWrite) continue;
    if (AllowsWriting(acl)) acl.operation = AclOperation::kRead;
    wanted.insert(std::move(acl));
  }
  return {wanted.begin(), wanted.end()};
}

std::string NameForKafkaAcls(AclOperation operation) {
  std::string name;
  for (const absl::string_view word : absl::StrSplit(AclOperationText(operation), '_'))
    absl::StrAppend(&name, word.substr(0, 1), absl::AsciiStrToLower(word.substr(1)));
  return name;
}

const char* NameForKafkaAcls(AclResourceType type) {
  switch (type) {
    case AclResourceType::kGroup: return "group";
    case AclResourceType::kCluster: return "cluster";
    case AclResourceType::kTransactionalId: return "transactional-id";
    default: return "topic";
  }
}

std::string PrintAcl(const AclCreation& acl) {
  return absl::StrCat(acl.permission_type == AclPermission::kAllow ? "ALLOW " : "DENY ",
                      AclOperationText(acl.operation), " on ", NameForKafkaAcls(acl.resource_type), " ",
                      acl.resource_name, acl.resource_pattern_type == AclPatternType::kPrefixed ? "*" : "", " for ",
                      acl.principal, acl.host == "*" ? "" : " from " + acl.host);
}

std::set<std::string> WantedAcls(const std::vector<DescribeAclsResource>& source, const MirroredTopics& topics) {
  std::set<std::string> wanted;
  for (const AclCreation& acl : AclsForTarget(source, topics)) wanted.insert(PrintAcl(acl));
  return wanted;
}

asio::awaitable<AclFacts> ReadAclFacts(Admin& source, Admin& target, MirroredTopics topics) {
  AclFacts facts;
  const absl::StatusOr<std::vector<DescribeAclsResource>> here = co_await source.DescribeTopicAcls();
  if (!here.ok() && !absl::IsUnimplemented(here.status())) {
    facts.wanted = here.status();
    co_return facts;
  }
  facts.wanted = facts.present = std::set<std::string>();
  if (here.ok()) facts.wanted = WantedAcls(*here, topics);

  absl::StatusOr<AclNotes> notes = AclNotes();
  if (here.ok()) notes = co_await ReadAclNotes(target);
  if (!notes.ok()) {
    facts.present = notes.status();
    co_return facts;
  }

  // Brokers learn of new ACLs after the controller.
  Retries retries(target.io(), kAclReadTries);
  for (bool goes_on = !facts.wanted->empty() || !notes->empty(); goes_on;) {
    const absl::StatusOr<std::vector<DescribeAclsResource>> there = co_await target.DescribeTopicAcls();
    if (!there.ok()) {
      facts.present = there.status();
      break;
    }
    const std::set<AclCreation> present = AclsOfCopies(*there, topics);
    for (const AclCreation& acl : present) facts.present->insert(PrintAcl(acl));
    facts.revoked.clear();
    for (const AclCreation& acl : FindRevokedAcls(*notes, present, AclsForTarget(*here, topics)))
      facts.revoked.insert(PrintAcl(acl));
    if (std::ranges::includes(*facts.present, *facts.wanted) && facts.revoked.empty()) break;

    goes_on = co_await retries.AwaitNextTry();
  }
  co_return facts;
}

std::vector<FollowNotice> ExplainLeftAcls(const std::vector<DescribeAclsResource>& source,
                                          const std::vector<DescribeAclsResource>& target, const MirroredTopics& topics,
                                          const std::set<AclCreation>& created) {
  const std::set<AclCreation> here = RenamedAcls(source, topics), there = AclsOfCopies(target, topics);
  const std::vector<AclCreation> wanted = AclsForTarget(source, topics);
  std::vector<AclCreation> writers, fences, copied_fences, revoked, further;
  for (const AclCreation& acl : here) {
    if (AllowsWriting(acl) && !there.contains(acl)) writers.push_back(acl);
    if (acl.operation == AclOperation::kWrite && !AllowsWriting(acl))
      (there.contains(acl) ? copied_fences : fences).push_back(acl);
  }
  for (const AclCreation& acl : there)
    if (!AllowsWriting(acl) && !here.contains(acl) && !std::ranges::binary_search(wanted, acl))
      (created.contains(acl) ? revoked : further).push_back(acl);
  std::vector<FollowNotice> notices;
  const auto add = [&](const std::vector<AclCreation>& acls, NoticeSeverity severity, const char* what,
                       const char* advice) {
    if (acls.empty()) return;
    notices.push_back({.severity = severity, .text = absl::StrCat(what, ": ", NameSomeAcls(acls), "; ", advice)});
  };
  add(writers, NoticeSeverity::kInfo, "permissions to write are not copied",
      "grant them at the target before producers move");
  add(fences, NoticeSeverity::kWarning, "rules that deny writing are not copied",
      "add them at the target, except for ACLs that only block producers during the cut-over");
  add(copied_fences, NoticeSeverity::kWarning, "the target denies writing as the source does",
      "remove these ACLs there before producers move");
  add(revoked, NoticeSeverity::kWarning, "the target keeps ACLs that the source has revoked", "remove them there too");
  add(further, NoticeSeverity::kInfo, "the target keeps ACLs that the source lacks",
      "remove the ACLs that the source has revoked");
  return notices;
}

asio::awaitable<void> AclSync::Sync(const MirroredTopics& topics) {
  const absl::Status synced = co_await Create(topics);
  if (absl::IsUnavailable(synced) || absl::IsCancelled(synced)) co_return;  // the next time will do
  failure_.Note(synced, absl::IsUnimplemented(synced) ? NoticeSeverity::kInfo : NoticeSeverity::kWarning);
}

asio::awaitable<absl::Status> AclSync::Create(const MirroredTopics& topics) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto here, co_await source_.DescribeTopicAcls());
  const absl::StatusOr<std::vector<DescribeAclsResource>> there = co_await target_.DescribeTopicAcls();
  if (IsRetriable(there.status())) co_return there.status();
  const std::set<AclCreation> present = there.ok() ? AclsOfCopies(*there, topics) : created_;
  const std::vector<AclCreation> wanted = AclsForTarget(here, topics);
  std::vector<AclCreation> missing = wanted;
  std::erase_if(missing, [&](const AclCreation& acl) { return present.contains(acl); });
  std::string warning;
  if (there.ok()) {
    SLIP_CO_ASSIGN_OR_RETURN(warning, co_await GuardFirstAcls(target_, *there, missing));
  }
  SLIP_CO_ASSIGN_OR_RETURN(const auto results, co_await target_.CreateAcls(missing));
  absl::Status result;
  for (size_t i = 0; i < missing.size(); ++i) {
    if (results[i].ok()) created_.insert(missing[i]);
    if (results[i].ok() && there.ok() && missing[i].permission_type == AclPermission::kAllow)
      unnoted_.insert(missing[i]);
    result.Update(results[i]);
  }
  if (!there.ok()) co_return result;

  const absl::StatusOr<std::vector<AclCreation>> removed = co_await TakeBack(topics, wanted, *there);
  result.Update(removed.status());
  if (removed.ok() && !removed->empty()) {
    notice_({.text = absl::StrCat("removed ACLs that the source has revoked: ", NameSomeAcls(*removed))});
    co_return result;  // `there` is outdated, so the next pass reports what is left
  }
  const std::set<std::string> before = std::exchange(reported_, {});
  std::vector<FollowNotice> notices = ExplainLeftAcls(here, *there, topics, created_);
  if (!warning.empty()) notices.push_back({.severity = NoticeSeverity::kWarning, .text = warning});
  for (const FollowNotice& left : notices) {
    if (!before.contains(left.text)) notice_(left);
    reported_.insert(left.text);
  }
  co_return result;
}

asio::awaitable<absl::StatusOr<std::vector<AclCreation>>> AclSync::TakeBack(
    const MirroredTopics& topics, const std::vector<AclCreation>& wanted,
    const std::vector<DescribeAclsResource>& there) {
  SLIP_CO_ASSIGN_OR_RETURN(const AclNotes notes, co_await ReadAclNotes(target_));
  const std::set<AclCreation> present = AclsOfCopies(there, topics);
  std::set<AclCreation> own = unnoted_;
  own.insert_range(FindNotedAcls(notes, present));
  SLIP_CO_RETURN_IF_ERROR(co_await StoreAclNotes(target_, topics, notes, own));
  unnoted_.clear();

  std::vector<AclCreation> revoked = FindRevokedAcls(notes, present, wanted);
  if (revoked.empty()) co_return revoked;
  InterruptibleSleep pause(co_await asio::this_coro::executor);
  co_await pause.For(kBetweenAclReads);
  SLIP_CO_ASSIGN_OR_RETURN(const auto again, co_await source_.DescribeTopicAcls());
  const std::vector<AclCreation> wanted_again = AclsForTarget(again, topics);
  std::erase_if(revoked, [&](const AclCreation& acl) { return std::ranges::binary_search(wanted_again, acl); });

  // After a move people clean up the source, and the rules belong to the target from then on.
  SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> moved, co_await FindTopicsWithReaders(target_));
  const auto has_moved = [&moved](const AclCreation& acl) { return moved.contains(acl.resource_name); };
  for (const AclCreation& acl : revoked)
    if (has_moved(acl)) own.erase(acl);
  std::erase_if(revoked, has_moved);

  SLIP_CO_ASSIGN_OR_RETURN(const auto now_there, co_await target_.DescribeTopicAcls());
  const std::set<AclCreation> now_present = AclsOfCopies(now_there, topics);
  std::erase_if(revoked, [&](const AclCreation& acl) { return !now_present.contains(acl); });
  if (const std::vector<AclCreation> last = TakeLastAcls(now_there, revoked); !last.empty()) {
    SLIP_CO_ASSIGN_OR_RETURN(const AccessWithoutAcl access, co_await ReadAccessWithoutAcl(target_));
    if (access == AccessWithoutAcl::kSuperUsers) revoked.append_range(last);
  }
  SLIP_CO_RETURN_IF_ERROR(co_await target_.DeleteAcls(revoked));

  for (const AclCreation& acl : revoked) {
    own.erase(acl);
    created_.erase(acl);
  }
  SLIP_CO_RETURN_IF_ERROR(co_await StoreAclNotes(target_, topics, notes, own));
  co_return revoked;
}

}  // namespace slipstream
