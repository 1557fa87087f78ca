// The order of a pass, and how it compares the registries.
#include "tools/mirror/schemas/schema_pass.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <utility>

#include "log/base/debug_log.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

// A running pass leaves most of a registry's quota to its clients. Somebody waits for each other kind.
std::chrono::milliseconds GapOfRegistryRequests(SchemaPassKind kind) {
  return std::chrono::milliseconds(kind == SchemaPassKind::kRunning ? 20 : 0);
}

}  // namespace

SchemaPass::SchemaPass(SchemaPassKind kind, RegistryPair& registries, const std::atomic<bool>& stop)
    : kind_(kind),
      registries_(registries),
      source_(registries.source, GapOfRegistryRequests(kind), stop),
      target_(registries.target, GapOfRegistryRequests(kind), stop) {}

SchemaPassResult SchemaPass::Run(const SchemaSamples& samples) && {
  result_.status = TakeSteps(samples);
  if (result_.status.ok())
    for (const auto& [name, schema] : source_versions()) Note(name.subject, SubjectState::kAgrees, "");
  else
    Note("", SubjectState::kUnknown, result_.status.message());

  for (auto& [subject, facts] : findings_) {
    // The user may replace a version, so the next pass reads these again.
    if (facts.state == SubjectState::kDiffers) ForgetSubject(subject, target_versions());
    result_.subjects.push_back(std::move(facts));
  }
  return std::move(result_);
}

absl::Status SchemaPass::TakeSteps(const SchemaSamples& samples) {
  SLIP_RETURN_IF_ERROR(Compare());
  const bool is_running = kind_ == SchemaPassKind::kRunning;
  if (!is_running) SLIP_RETURN_IF_ERROR(CompareSettings(ListSubjectsWithSettings()));
  SLIP_DEBUG("decision", "schemas: the target lacks ", plan_.imports.size(), " versions and ", plan_.deletions.size(),
             " deletions, and has ", plan_.conflicts.size(), " conflicts and ", plan_.surplus.size(),
             " versions of its own");
  if (kind_ == SchemaPassKind::kProof) {
    NoteUncopied();
    return Prove(samples);
  }

  if (is_all_or_nothing()) SLIP_RETURN_IF_ERROR(RefuseConflicts());
  SLIP_RETURN_IF_ERROR(FindClosedSubjects());
  if (is_all_or_nothing() && !closed_.empty()) return closed_.begin()->second;
  if (kind_ == SchemaPassKind::kForecast) {
    for (const auto& [subject, facts] : settings_findings_)
      if (facts.state == SubjectState::kUnknown) Note(subject, facts.state, facts.detail);
    return NoteRefusal("", SubjectState::kUnknown, AddStepsToRemoveVersions());
  }

  // Records wait for versions, so those come first.
  SLIP_RETURN_IF_ERROR(WriteVersions());
  if (is_running) SLIP_RETURN_IF_ERROR(CompareSettings(TakeSliceOfSettings()));
  SLIP_RETURN_IF_ERROR(WriteSettings());
  NoteUncopied();
  return kind_ == SchemaPassKind::kLast ? Prove(samples) : CheckContextModes();
}

void SchemaPass::Note(const std::string& subject, SubjectState state, absl::string_view detail) {
  const auto [found, is_new] = findings_.try_emplace(subject);
  if (is_new || state > found->second.state) found->second = {subject, state, std::string(detail)};
}

absl::Status SchemaPass::NoteRefusal(const std::string& subject, SubjectState state, const absl::Status& result) {
  if (!IsRefusalOfRegistry(result)) return result;
  Note(subject, state, result.message());
  return absl::OkStatus();
}

absl::Status SchemaPass::Compare() {
  // The target comes first: a version that a mirror copies meanwhile must not look like the target's own.
  SLIP_RETURN_IF_ERROR(RefreshRegistryListing(target_, registries_.at_target));
  // An import would overwrite a version that the listing lacks.
  if (!registries_.at_target.refused.empty()) return registries_.at_target.refused.begin()->second;

  SLIP_RETURN_IF_ERROR(RefreshRegistryListing(source_, registries_.at_source));
  for (const auto& [subject, why] : registries_.at_source.refused) Note(subject, SubjectState::kUnknown, why.message());

  std::set<SchemaId> taken_ids;
  const std::map<SchemaId, const ListedSchema*> originals = IndexSchemaIds(source_versions());
  for (const ListedSchema& copy : target_versions()) {
    const auto original = originals.find(SchemaIdOf(copy));
    if (original == originals.end()) continue;

    const Schema &wanted = original->second->second.schema, &present = copy.second.schema;
    SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(wanted, present, copy.first.subject, copy.second.id));
    if (!are_same)
      taken_ids.insert(original->first);
    else if (wanted.metadata != present.metadata || wanted.rules != present.rules)
      other_forms_.emplace(original->first, present);
  }

  plan_ = PlanSchemas(source_versions(), target_versions(), taken_ids);
  result_.missing = plan_.imports.size();
  for (const auto& [name, conflict] : plan_.conflicts) Note(name.subject, SubjectState::kDiffers, conflict);
  for (const SubjectVersion& name : plan_.surplus)
    Note(name.subject, SubjectState::kDiffers, absl::StrCat("only the target has version ", name.version));
  for (const auto& [name, reference] : plan_.blocked)
    Note(name.subject, source_versions().contains(reference) ? SubjectState::kBehind : SubjectState::kHidden,
         absl::StrCat("version ", name.version, " needs version ", reference.version, " of ", reference.subject,
                      ", which cannot be copied"));
  return absl::OkStatus();
}

absl::StatusOr<bool> SchemaPass::AreSame(const Schema& original, const Schema& copy, const std::string& subject,
                                         int32_t id) {
  const SchemaMatch match = CompareSchemas(original, copy);
  if (match != SchemaMatch::kOtherText) return match == SchemaMatch::kSame;

  auto texts = std::make_tuple(SchemaId{ContextOfSubject(subject), id}, original.text, copy.text);
  if (registries_.matched_texts.contains(texts)) return true;
  if (registries_.at_target.aliases.contains(subject) && !redirected_.contains(subject)) {
    Note(
        subject, SubjectState::kUnknown,
        absl::StrCat("id ", id,
                     " has different schema text at the target, where a subject alias prevents looking the schema up"));
    return true;
  }

  const absl::StatusOr<int64_t> found = target_.LookUpId(subject, original);
  if (absl::IsNotFound(found.status()) || absl::IsFailedPrecondition(found.status())) return false;
  SLIP_RETURN_IF_ERROR(found.status());
  if (*found != id) {
    // A registry that normalizes may store one text under two ids, and its look-up returns only one of them.
    const absl::StatusOr<Schema> twin = target_.ReadById(static_cast<int32_t>(*found), subject);
    if (absl::IsNotFound(twin.status())) return false;
    SLIP_RETURN_IF_ERROR(twin.status());
    if (CompareSchemas(*twin, copy) != SchemaMatch::kSame) return false;
  }
  registries_.matched_texts.insert(std::move(texts));
  return true;
}

absl::Status SchemaPass::RefuseConflicts() const {
  if (plan_.conflicts.empty()) return absl::OkStatus();
  const auto& [name, conflict] = *plan_.conflicts.begin();
  const size_t more = plan_.conflicts.size() - 1;
  return absl::FailedPreconditionError(absl::StrCat("subject ", name.subject, " conflicts with ",
                                                    registries_.target.url, ": ", conflict,
                                                    more > 0 ? absl::StrCat(" (and ", more, " more)") : "",
                                                    ". Use an empty registry as the target; ", kImportingRegistries));
}

void SchemaPass::NoteUncopied() {
  const SchemaListing& target = target_versions();
  for (const ListedSchema* const listed : plan_.imports)
    if (const auto& [name, schema] = *listed; !target.contains(name))
      Note(name.subject, SubjectState::kBehind, absl::StrCat("version ", name.version, " with id ", schema.id));

  for (const ListedSchema* const listed : plan_.deletions)
    if (const SubjectVersion& name = listed->first; target.contains(name) && !target.at(name).is_deleted)
      Note(name.subject, SubjectState::kBehind, absl::StrCat("the deletion of version ", name.version));

  NoteSettings();
}

}  // namespace slipstream
