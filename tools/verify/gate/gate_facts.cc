#include "tools/verify/gate/gate_facts.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "audit/checks.h"
#include "audit/missed_groups.h"
#include "audit/report_text.h"
#include "fetcher/client/selection.h"
#include "fetcher/client/topic_filter.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "session/admin/topic_facts.h"
#include "tools/common/exit_code.h"
#include "tools/common/run_main.h"
#include "tools/link/topics/source_settings.h"
#include "tools/mirror/group_rules.h"
#include "tools/mirror/move/move_survey.h"
#include "tools/mirror/move/share_groups.h"
#include "tools/mirror/proof/asked_copy.h"
#include "tools/mirror/proof/checkpointed_copy.h"
#include "tools/mirror/proof/leftover_offsets.h"
#include "tools/mirror/proof/moved_groups.h"
#include "tools/mirror/schemas/schema_copy.h"
#include "tools/mirror/topics/acl_sync.h"
#include "tools/verify/backup_source.h"
#include "tools/verify/gate/restored_audit.h"
#include "tools/verify/gate/same_offsets_proof.h"

namespace slipstream {
namespace {

// The arguments outlive the call.
asio::awaitable<AclFacts> AskRestoredAcls(const SourceDescription& source, Admin& target,
                                          const MirroredTopics& topics) {
  const auto print = [](const std::string& topic, const auto& acl, auto operation, auto permission) {
    return PrintAcl({.resource_type = AclResourceType::kTopic,
                     .resource_name = topic,
                     .principal = acl.principal,
                     .host = acl.host,
                     .operation = static_cast<AclOperation>(operation),
                     .permission_type = static_cast<AclPermission>(permission)});
  };
  AclFacts facts;
  std::set<std::string> wanted, present;
  for (const auto& [from, to] : topics) {
    const std::optional<std::vector<TopicAcl>>& acls = source.topics.at(from).acls;
    if (!acls) {
      facts.wanted = absl::NotFoundError(absl::StrCat("the backup does not have the ACLs of topic ", from));
      co_return facts;
    }
    for (const TopicAcl& acl : *acls) wanted.insert(print(to, acl, acl.operation, acl.permission));
  }
  facts.wanted = std::move(wanted);
  const absl::StatusOr<std::vector<DescribeAclsResource>> there = co_await target.DescribeTopicAcls();
  if (!there.ok()) {
    facts.present = there.status();
    co_return facts;
  }
  for (const auto& [from, to] : topics)
    for (const DescribeAclsResource& resource : *there)
      if (AppliesToTopic(resource, to))
        for (const AclDescription& acl : resource.acls)
          present.insert(print(to, acl, acl.operation, acl.permission_type));
  facts.present = std::move(present);
  co_return facts;
}

// `names` maps topics of `side` to those of `other`. The arguments outlive the call.
asio::awaitable<void> LendSettings(AuditedSide& other, AuditedSide& side, const MirroredTopics& names) {
  const std::set<std::string> listed = other.ListTopics();
  std::set<std::string> asked;
  for (const auto& [own, others] : names)
    if (side.NeedsSettingsOf(own) && listed.contains(others)) asked.insert(others);
  if (asked.empty()) co_return;
  const AuditedCluster::Settings settings = co_await other.AskSettings(std::move(asked));
  for (const auto& [own, others] : names)
    if (const auto found = settings.find(others); found != settings.end() && found->second.ok())
      side.TakeSettings(own, *found->second);
}

// A plain name that A lacks may be among the facts. Then its item says so.
void WarnOfUncheckedPatterns(const VerifyRequest& request, const AuditFacts& facts) {
  const absl::StatusOr<TopicPatterns> patterns = TopicPatterns::Parse(request.options.groups);
  if (!patterns.ok() || !facts.topics_listed.ok() || !facts.groups_listed.ok()) return;
  std::vector<std::string> checked;
  checked.reserve(facts.groups.size());
  for (const GroupFacts& group : facts.groups) checked.push_back(group.name);
  for (const std::string& sentence : ExplainMissedGroups(*patterns, checked, "of these topics in A"))
    request.warn(sentence);
}

// Files as A have no default for --group, unless `restore --target` has written B. Only its topics have shares.
bool LeavesGroupsOut(const VerifyRequest& request, const AuditFacts& facts) {
  const auto is_restored = [](const TopicFacts& topic) { return topic.share.has_value(); };
  const bool is_from_files = !request.a.is_cluster() && request.b.is_cluster();
  const bool has_other_topics = !facts.topics.empty() && std::ranges::none_of(facts.topics, is_restored);
  return is_from_files && has_other_topics && request.options.groups.empty();
}

// A value that the file sets is the user's decision. A default is none, so its groups also get a step.
void ExcuseGroupsLeftOut(const VerifyOptions& options, AuditFacts& facts) {
  const MirrorConfig& flow = *options.flow;
  const bool copies_none = !flow.commit_group_offsets;
  const bool is_default = copies_none ? options.has_default_group_sync : flow.has_default_groups_exclude;
  MoveStep step{.cause = kGroupsLeftOutStep, .is_manual = true};
  for (GroupFacts& group : facts.groups) {
    if (copies_none)
      group.excuse = "left out, since sync.group.offsets.enabled is false";
    else if (flow.groups_exclude.Matches(group.name).value_or(false))
      group.excuse = is_default ? "left out by the default of groups.exclude" : "left out by groups.exclude";
    else
      continue;
    if (is_default) step.groups.push_back(group.name);
  }
  if (step.groups.empty()) return;

  step.text = absl::StrCat(
      NameInReport("group", step.groups), ": no offsets are copied, because of the default of ",
      copies_none ? "sync.group.offsets.enabled; set it to true in the mirror's file, or to false to accept that"
                  : "groups.exclude; set it in the mirror's file to change or accept that");
  facts.steps.push_back(std::move(step));
}

// A flow's patterns are those of topics.exclude, and then, from the last "__.*" on, those that always hold.
// REQUIRES: the flow excludes the topic.
const char* NameExclusionOfFlow(const MirrorConfig& flow, const std::string& topic) {
  const std::vector<std::string> texts = flow.exclude.Texts();
  for (const std::string& text : std::vector(texts.rbegin(), texts.rend())) {
    const absl::StatusOr<TopicPatterns> pattern = TopicPatterns::Parse({text});
    if (pattern.ok() && pattern->Matches(topic).value_or(false))
      return absl::StartsWith(text, "\\Q") ? kCameFromTarget : "a mirror's file never copies this internal topic";
    if (text == "__.*") break;
  }
  return flow.has_default_exclude ? "the default of topics.exclude" : "topics.exclude";
}

// One call of GatherGateFacts.
class GateGatherer final : public AuditedCopy {
 public:
  GateGatherer(asio::io_context& io, const VerifyRequest& request)
      : request_(request),
        options_(request.options),
        tasks_(io),
        a_(MakeSide(request.a, /*is_copy=*/false)),
        b_(MakeSide(request.b, /*is_copy=*/true)) {}
  ~GateGatherer() override { tasks_.Cancel(); }

  asio::awaitable<absl::StatusOr<GateFacts>> Gather() {
    SLIP_CO_RETURN_IF_ERROR(WithExitCode(ReadFlags(), ExitCode::kUsage));
    facts().is_copy_stored = !request_.b.is_cluster();
    TaskGroup both(tasks_.io());
    both.Spawn(OpenSide(*a_, facts().source_opened));
    both.Spawn(OpenSide(*b_, facts().copy_opened));
    co_await both.WaitForAll();
    if (ExitCodeOf(facts().source_opened) == ExitCode::kUsage) co_return facts().source_opened;
    if (ExitCodeOf(facts().copy_opened) == ExitCode::kUsage) co_return facts().copy_opened;
    if (!facts().source_opened.ok() || !facts().copy_opened.ok()) co_return std::move(result_);

    SLIP_CO_RETURN_IF_ERROR(ChooseTopics());
    facts().promise = promise();  // it says how much the source may read
    if (a_->cluster() != nullptr && b_->cluster() != nullptr)
      co_await AskTwoClusters();
    else if (!AskRestored())
      co_await ExpectSameOffsets();
    co_await RunChecks(*this, promise());
    co_await AddUnlistedTopics();

    facts().promise = promise();
    facts().group_lag_max = options_.lag_max;
    facts().may_omit_groups =
        options_.complete && request_.a.is_cluster() && request_.b.is_cluster() && !takes_groups_of_file();
    facts().excused = options_.excused;
    for (const AuditedSide* const side : {a_.get(), b_.get()})
      if (side->backup() != nullptr && options_.complete && !options_.records)
        result_.are_recent.Update(request_.check_age(side->backup()->backup()));

    if (!options_.records && options_.complete) filter_.WarnOfMisses(a_->ListTopics(), request_.warn);
    WarnOfUncheckedPatterns(request_, facts());
    if (options_.complete) co_await AddUnmatchedTerms();
    if (LeavesGroupsOut(request_, facts())) request_.warn("no group is checked; add --group '.*' to check all of A");
    co_return std::move(result_);
  }

 private:
  AuditFacts& facts() { return result_.facts; }
  bool takes_groups_of_file() const { return options_.flow != nullptr && options_.groups.empty(); }
  Promise promise() const { return options_.complete ? Promise::kComplete : Promise::kGroups; }

  std::unique_ptr<AuditedSide> MakeSide(const VerifiedSide& side, bool is_copy) {
    if (!side.is_cluster()) return MakeStoredSide(side, options_.at, is_copy);
    return MakeClusterSide(tasks_, side, is_copy ? "target" : "source");
  }
  static asio::awaitable<void> OpenSide(AuditedSide& side, absl::Status& opened) { opened = co_await side.Open(); }

  absl::Status ReadFlags() {
    const bool are_clusters = request_.a.is_cluster() && request_.b.is_cluster();
    if (options_.acls && !are_clusters && (!request_.a.is_backup() || !request_.b.is_cluster()))
      return absl::InvalidArgumentError("--acls needs a cluster or a backup as A, and a cluster as B");

    if (options_.flow != nullptr) config_ = *options_.flow;
    std::vector<std::string> groups = options_.groups.empty() ? config_.groups.Texts() : options_.groups;
    // The groups that the file leaves out are read too, so that the report can name them.
    config_.groups_exclude = TopicPatterns();
    config_.commit_group_offsets = true;
    if (groups.empty() && are_clusters) groups.emplace_back(".*");
    SLIP_ASSIGN_OR_RETURN(config_.groups, BlameFlag("--group", TopicPatterns::Parse(groups)));
    SLIP_ASSIGN_OR_RETURN(config_.topics, TopicPatterns::Parse({filter_.NarrowestPattern()}));
    SLIP_ASSIGN_OR_RETURN(config_.exclude, TopicPatterns::Parse(options_.exclude));
    config_.source = {request_.a.brokers, request_.a.client, request_.a.registry_login};
    config_.target = {request_.b.brokers, request_.b.client, request_.b.registry_login};
    if (!options_.source_registry.empty()) {
      if (!are_clusters) return absl::InvalidArgumentError("--source-registry needs two clusters as A and B");
      config_.source_registry = options_.source_registry;
      config_.target_registry = options_.target_registry;
    }
    config_.names = request_.names;
    config_.copy_acls = options_.acls;
    return absl::OkStatus();
  }

  absl::Status ChooseTopics() {
    if (b_->cluster() == nullptr)
      for (const std::string& name : b_->ListTopics()) filter_.AddCopied(name);

    const std::set<std::string> listed = a_->ListTopics();
    for (const std::string& name : listed) {
      SLIP_ASSIGN_OR_RETURN(const bool is_wanted, filter_.Wants(name));
      if (is_wanted && !IsInternal(name, {})) listed_[name] = request_.names.Of(name);
      if (filter_.IsExcluded(name)) excluded_.insert(name);
    }
    const auto keeps_name = [](const auto& topic) { return topic.first == topic.second; };
    if (AreOneSide() && std::ranges::any_of(listed_, keeps_name))
      return UsageError("A and B are the same, so a topic would be compared with itself");
    return absl::OkStatus();
  }

  // `lead` serves a copy under the id of its source, so the id alone does not tell.
  bool AreOneSide() const {
    if (a_->cluster() == nullptr || b_->cluster() == nullptr) return request_.a.text == request_.b.text;
    return a_->cluster_id() == b_->cluster_id() &&
           a_->cluster()->admin().metadata().brokers == b_->cluster()->admin().metadata().brokers;
  }

  asio::awaitable<void> AskTwoClusters() {
    co_await AskByNotesAndOffsets(/*are_checkpoints_unlisted=*/false);

    // Some clusters list only groups with members. This comes last: a request by name creates __consumer_offsets.
    const auto lacks_notes = [](const TopicFacts& topic) {
      // Equal batches may have proven only some partitions of a mirror's copy.
      const auto is_unproven = [&topic](const auto& each) {
        return each.second.ok() && each.second->end > Offset{0} && !topic.notes.contains(each.first);
      };
      return topic.copy.ok() && std::ranges::any_of(topic.copy->partitions, is_unproven);
    };
    if (std::ranges::none_of(facts().topics, lacks_notes)) co_return;

    Admin& target = b_->cluster()->admin();
    const std::string group = CheckpointsGroup(a_->cluster_id(), b_->cluster_id());
    const Admin::GroupFilter is_that = [&group](const ListedGroup& each) { return each.group_id == group; };
    const GroupsOfCluster listed = co_await target.ListGroups(is_that);
    if (!listed.ids.empty()) co_return;

    const auto stored = co_await target.ReadOffsets(group);  // after an error the topics stay unproven
    if (stored.ok() && !stored->empty()) co_await AskByNotesAndOffsets(/*are_checkpoints_unlisted=*/true);
  }

  // The mirror's checkpoints come first. Topics without any may be a link's, and are then asked for once more.
  asio::awaitable<void> AskByNotesAndOffsets(bool are_checkpoints_unlisted) {
    CheckpointedCopyOrder noted;
    noted.are_checkpoints_unlisted = are_checkpoints_unlisted;
    noted.promise = promise();
    co_await AskByCheckpoints(noted);
    MirroredTopics unnoted;
    for (const TopicFacts& topic : facts().topics)
      if (topic.notes.empty() && topic.source.ok() && topic.copy.ok()) unnoted[topic.name] = topic.copy_name;
    unnoted_ = unnoted;
    if (unnoted.empty()) co_return;
    const SameOffsetsProof proof = co_await ProveSameOffsets(tasks_.io(), *a_, *b_, std::move(unnoted));
    noted.same_offsets = [&proof](const TopicOrder& topic, int32_t partition, const LogEnds&) {
      const auto found = proof.notes.find({topic.name, partition});
      return found == proof.notes.end() ? std::nullopt : std::optional(found->second);
    };
    if (!proof.notes.empty()) co_await AskByCheckpoints(noted);
    proof.Complete(facts());
  }

  asio::awaitable<void> AskByCheckpoints(const CheckpointedCopyOrder& noted) {
    absl::StatusOr<AuditFacts> gathered = co_await GatherCheckpointedCopy(tasks_, config_, noted);
    facts() = AuditFacts();
    if (gathered.ok())
      facts() = *std::move(gathered);
    else
      facts().topics_listed = gathered.status();
    DropUnwanted();
  }

  // A mirror has one list of patterns, but here a topic must match that of each side.
  void DropUnwanted() {
    for (const TopicFacts& topic : facts().topics)
      if (!topic.notes.empty()) filter_.AddCopied(topic.name);

    std::set<std::string> dropped;
    std::erase_if(facts().topics, [&](const TopicFacts& topic) {
      return !filter_.Wants(topic.name).value_or(true) && dropped.insert(topic.copy_name).second;
    });
    const auto is_dropped = [&](const AuditedOffset& offset) { return dropped.contains(offset.partition.topic); };
    for (GroupFacts& group : facts().groups)
      if (group.offsets.ok()) std::erase_if(*group.offsets, is_dropped);
    std::erase_if(facts().groups, [](const GroupFacts& group) { return group.offsets.ok() && group.offsets->empty(); });
  }

  // Returns false unless `restore --target` has written B from A.
  bool AskRestored() {
    if (a_->backup() == nullptr || b_->cluster() == nullptr || listed_.empty()) return false;
    std::vector<TopicPartition> partitions;
    std::ranges::copy_if(a_->backup()->partitions(), std::back_inserter(partitions),
                         [this](const TopicPartition& each) { return listed_.contains(each.topic); });
    absl::StatusOr<AuditFacts> asked =
        AskRestoredCluster(*a_->backup(), config_.target, request_.names, partitions, options_.groups);
    if (!asked.ok()) {
      facts().topics_listed = asked.status();
      return true;
    }
    if (std::ranges::all_of(asked->topics, [](const TopicFacts& topic) { return topic.notes.empty(); })) return false;
    facts() = *std::move(asked);
    for (TopicFacts& topic : facts().topics)
      for (auto& [index, ends] : topic.source->partitions)
        if (const absl::Status stored = a_->CheckStored({topic.name, index}); !stored.ok()) ends = stored;
    return true;
  }

  asio::awaitable<void> ExpectSameOffsets() {
    MirroredTopics originals;
    for (const auto& [from, to] : listed_) originals[to] = from;
    co_await LendSettings(*b_, *a_, listed_);
    co_await LendSettings(*a_, *b_, originals);
    stored_proof_ = co_await ProveSameOffsets(tasks_.io(), *a_, *b_, listed_);
    const SameOffsetsProof& proof = *stored_proof_;
    std::set<std::string> names;
    for (const auto& [from, to] : listed_) names.insert(from);
    AuditedCluster::Settings settings;
    if (b_->cluster() != nullptr) settings = co_await a_->AskSettings(names);
    const TopicSettings retention = ReadRetentionOfLogDirs(request_.b);
    for (const auto& [from, to] : listed_) {
      TopicFacts& topic = AddTopic(from);
      topic.judges_settings = b_->cluster() != nullptr;
      if (topic.judges_settings) topic.asked = settings[from];
      if (b_->cluster() == nullptr && a_->cluster() != nullptr) topic.asked = retention;
      for (auto note = proof.notes.lower_bound({from, 0}); note != proof.notes.end() && note->first.topic == from;
           ++note)
        topic.notes[note->first.partition] = note->second;
    }
    groups_of_a_ = co_await ReadGroupsOfA();
    AddGroups(groups_of_a_, config_, facts());
  }

  asio::awaitable<void> Ask(AuditCheck check) override {
    // GatherCheckpointedCopy and AskRestoredCluster have made the other checks.
    const bool is_left_to_gate = check == AuditCheck::kLeftoverOffsets || check == AuditCheck::kSchemas ||
                                 check == AuditCheck::kApplications || check == AuditCheck::kAcls;
    if (!stored_proof_ && !is_left_to_gate) co_return;

    switch (check) {
      case AuditCheck::kCopy:
        co_await b_->AskAsCopy(facts());
        if (a_->backup() == nullptr) ExcuseStartsOfLogDirs(request_.b, facts().topics);
        break;
      case AuditCheck::kSource: co_await a_->AskAsSource(facts()); break;
      case AuditCheck::kSizes:
        if (b_->cluster() != nullptr) co_await b_->cluster()->AskSizes(facts());
        break;
      case AuditCheck::kStoredMarks:
        if (a_->cluster() != nullptr) co_await b_->AddMarks(facts().topics);
        break;
      case AuditCheck::kSourceEpochs:
        if (a_->cluster() != nullptr) co_await a_->cluster()->AskEpochEnds(facts());
        break;
      case AuditCheck::kGroupPlaces: PlaceAtSameOffsets(); break;
      case AuditCheck::kLeftoverOffsets:
        co_await AddLeftoverOffsets();  // the last check that adds consumer groups
        if (takes_groups_of_file()) ExcuseGroupsLeftOut(options_, facts());
        break;
      case AuditCheck::kSchemas: co_await AskSchemas(); break;
      case AuditCheck::kApplications: co_await AskAboutApplications(); break;
      case AuditCheck::kAcls:
        if (options_.acls && a_->backup() != nullptr)
          facts().acls = co_await AskRestoredAcls(a_->backup()->plan().source, b_->cluster()->admin(), listed_);
        break;

      case AuditCheck::kLastRecords:   // ProveSameOffsets has compared the last batches
      case AuditCheck::kFirstRecords:  // the copy has the source's offsets
      case AuditCheck::kGroupRecords:
      case AuditCheck::kCompaction: break;  // it needs two clusters; --records compares files
    }
  }

  asio::awaitable<void> AskAboutApplications() {
    if (a_->cluster() == nullptr || b_->cluster() == nullptr) co_return;
    AuditedCluster &source = *a_->cluster(), &copy = *b_->cluster();
    facts().excused = options_.excused;
    MoveFacts move = MoveFactsOf(facts(), config_);
    for (const TopicFacts& topic : facts().topics)
      if (move.topics.contains(topic.name) && unnoted_.contains(topic.name) && topic.copy_settings.ok())
        move.topics[topic.name].is_linked = !topic.is_handed_over && LooksLikeCopy(*topic.copy_settings);

    const MirrorConfig& selection = takes_groups_of_file() ? *options_.flow : config_;
    co_await AskShareGroups(source, copy, selection, move, facts());
    const std::vector<MoveStep> steps =
        co_await SurveyMove(tasks_, config_, source.admin().metadata(), copy.admin().metadata(), std::move(move));
    facts().steps.insert(facts().steps.begin(), steps.begin(), steps.end());
  }

  asio::awaitable<void> AskSchemas() {
    if (a_->cluster() == nullptr || b_->cluster() == nullptr) co_return;
    SchemaCopy schemas(tasks_, config_);
    if (config_.has_registries()) {
      co_await schemas.Prove(SchemaPassKind::kProof, *a_->metadata(), facts());
      schemas.AddLatest(facts());
      schemas.AddSteps(facts());
    } else {
      co_await schemas.AddUnchecked(*a_->metadata(), facts());
      co_await SearchMovedSchemaRecords(*a_->cluster(), *b_->cluster(), facts());
    }
  }

  void PlaceAtSameOffsets() {
    std::set<std::string> names;
    for (const auto& [from, to] : listed_) names.insert(from);
    PlaceGroups(groups_of_a_, groups_of_a_, names, facts());
    stored_proof_->Complete(facts());

    if (!IsStoredCopyOfA()) return;
    for (TopicFacts& topic : facts().topics)  // then another id means that the source has replaced the topic
      if (topic.notes.empty() && topic.copy.ok()) topic.source_id = topic.copy->id;
  }

  bool IsStoredCopyOfA() const {
    return a_->cluster() != nullptr && b_->cluster() == nullptr && a_->cluster_id() == b_->cluster_id();
  }

  // A cluster lists only the groups that this client may describe, so it is asked for those of B by name.
  asio::awaitable<GroupsAtSource> ReadGroupsOfA() {
    if (config_.groups.size() == 0) co_return GroupsAtSource();
    const AuditedSide::GroupChoice is_chosen = [this](const std::string& group) {
      return config_.groups.Matches(group).value_or(true);
    };
    std::set<std::string> named = PlainNamesOf(config_.groups);
    if (a_->cluster() != nullptr) {
      const GroupsAtSource copied = co_await b_->ReadGroups(is_chosen, named);
      for (const auto& [group, offsets] : copied.offsets) named.insert(group);
    }
    co_return co_await a_->ReadGroups(is_chosen, std::move(named));
  }

  asio::awaitable<void> AddLeftoverOffsets() {
    if (config_.groups.size() == 0 || !facts().topics_listed.ok()) co_return;
    const Admin::GroupFilter is_wanted = [this](const ListedGroup& group) { return IsCopiedGroup(group, config_); };
    const AuditedSide::GroupChoice is_chosen = [this](const std::string& group) {
      return config_.groups.Matches(group).value_or(false);
    };
    const std::set<std::string> only_listed;
    GroupsAtCopy in_b;
    GroupsAtSource in_a;
    if (b_->cluster() != nullptr)
      in_b = co_await ReadGroupsAtCopy(*b_->cluster(), is_wanted);
    else
      in_b.groups = co_await b_->ReadGroups(is_chosen, only_listed);
    if (b_->cluster() == nullptr && !in_b.groups.incomplete.ok()) co_return;  // each group of A has this error
    const std::set<std::string> suspects = FindGroupsWithLeftovers(in_b, facts());
    if (a_->cluster() != nullptr)
      in_a = co_await ReadGroupsAgain(*a_->cluster(), in_b, suspects, facts());
    else if (!suspects.empty())  // a stored side that lacks a whole group may never have been asked to keep it
      in_a = co_await a_->ReadGroups(is_chosen, only_listed);
    AddLeftovers(in_b, in_a, facts());
    if (a_->cluster() != nullptr && b_->cluster() != nullptr)
      co_await AcceptMovedGroups(a_->cluster()->admin(), in_b, facts());
  }

  // Adds the topics that are excluded, and those that A does not list although they are named or B has them.
  asio::awaitable<void> AddUnlistedTopics() {
    if (!facts().topics_listed.ok()) co_return;
    const std::set<std::string> in_a = a_->ListTopics(), in_b = b_->ListTopics();
    const std::set<std::string> literal = filter_.LiteralNames(std::vector(in_a.begin(), in_a.end()));
    std::set<std::string> unlisted = literal;
    if (a_->cluster() != nullptr) unlisted.merge(filter_.SourcesOf(in_b, request_.names, TopicOwners()));
    for (const TopicFacts& topic : facts().topics) unlisted.erase(topic.name);
    std::erase_if(unlisted, [](const std::string& name) { return IsInternal(name, {}); });
    const AuditedCluster::Topics found = co_await a_->AskTopics(std::move(unlisted));
    for (const auto& [name, source] : found) {
      const bool was_copied = IsStoredCopyOfA() && in_b.contains(request_.names.Of(name));
      if (absl::IsNotFound(source.status()) && !was_copied && !literal.contains(name)) continue;  // it is B's own
      TopicFacts& topic = AddTopic(name);
      topic.was_copied = was_copied;
      topic.source = source.ok()
                         ? absl::UnavailableError("the source has the topic, but did not list it; it may be new")
                         : source.status();
    }
    for (const std::string& name : excluded_) AddTopic(name).excuse = NameExclusionOf(name);
  }

  // The job had the same patterns, so it has not copied what "pay*" or the typo in "a|typo" was meant to select.
  asio::awaitable<void> AddUnmatchedTerms() {
    for (const std::string& term : filter_.FindShellPatterns(a_->ListTopics()))
      AddTopic(term).source = absl::NotFoundError("no topic matches");

    std::vector<std::string> names;
    for (const GroupFacts& group : facts().groups) names.push_back(group.name);
    const auto find_unmatched = [&] {
      return ResolveSelection(NameKind::kGroup, config_.groups, {}, names).value_or(ResolvedSelection()).unmatched;
    };
    if (config_.groups.MatchesAll() || find_unmatched().empty()) co_return;

    const AuditedSide::GroupChoice collect = [&names](const std::string& group) {
      names.push_back(group);
      return false;
    };
    const std::set<std::string> only_listed;
    const GroupsAtSource listed = co_await a_->ReadGroups(collect, only_listed);
    if (IsRetriable(listed.incomplete)) facts().groups_listed.Update(listed.incomplete);

    for (const UnmatchedTerm& term : find_unmatched()) {
      const bool is_missing_name = term.name && term.is_alternative;  // other names have their item
      if (!is_missing_name && term.shell_matches.empty()) continue;

      GroupFacts& group = facts().groups.emplace_back();
      group.name = group.copy_name = term.name.value_or(term.text);
      group.offsets = absl::NotFoundError(is_missing_name ? "it has no offsets"
                                                          : absl::StrCat("as a regular expression it does not match ",
                                                                         ListSomeNames(term.shell_matches)));
    }
  }

  const char* NameExclusionOf(const std::string& topic) const {
    if (topic == kSchemasTopic && config_.has_registries()) return "--source-registry";
    const bool is_of_file = options_.flow != nullptr && options_.flow->exclude.Matches(topic).value_or(false);
    return is_of_file ? NameExclusionOfFlow(*options_.flow, topic) : "--exclude";
  }

  TopicFacts& AddTopic(const std::string& name) {
    TopicFacts& topic = facts().topics.emplace_back();
    topic.name = name;
    topic.copy_name = request_.names.Of(name);
    return topic;
  }

  const VerifyRequest& request_;
  const VerifyOptions& options_;
  SidePatterns filter_ = request_.filter;
  TaskGroup tasks_;
  const std::unique_ptr<AuditedSide> a_, b_;
  MirrorConfig config_;
  MirroredTopics listed_;   // the wanted topics that A lists
  MirroredTopics unnoted_;  // whose copies in a cluster have no checkpoints of a mirror
  std::set<std::string> excluded_;
  std::optional<SameOffsetsProof> stored_proof_;  // nullopt: B is judged by the checkpoints of a mirror or a restore
  GroupsAtSource groups_of_a_;                    // only with stored_proof_
  GateFacts result_;
};

}  // namespace

absl::StatusOr<GateFacts> GatherGateFacts(const VerifyRequest& request) {
  asio::io_context io(1);
  GateGatherer gatherer(io, request);
  return RunMain(io, gatherer.Gather());
}

void AddComparedRecords(const VerifyReport& compared, AuditFacts& facts) {
  for (TopicFacts& topic : facts.topics) {
    if (!topic.source.ok()) continue;
    for (const auto& [index, ends] : topic.source->partitions)
      if (compared.IsWhole({topic.name, index})) topic.same_records.insert(index);

    // Only in a cluster does the comparison find keys that the copy alone has.
    if (!facts.is_copy_stored) topic.same_keys = topic.same_records;
  }
}

}  // namespace slipstream
