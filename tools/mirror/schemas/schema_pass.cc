// The order of a pass, and how it compares the registries.
#include "tools/mirror/schemas/schema_pass.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <utility>

#include "log/base/debug_log.h"
#include "log/base/status.h"
#include "tools/mirror/schemas/registry_listing.h"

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
    for (const auto& [name, schema] : registries_.at_source) Note(name.subject, SubjectState::kAgrees, "");
  else
    Note("", SubjectState::kUnknown, result_.status.message());

  for (auto& [subject, facts] : findings_) {
    // The user may replace a version, so the next pass reads these again.
    if (facts.state == SubjectState::kDiffers) ForgetSubject(subject, registries_.at_target);
    result_.subjects.push_back(std::move(facts));
  }
  return std::move(result_);
}

absl::Status SchemaPass::TakeSteps(const SchemaSamples& samples) {
  SLIP_RETURN_IF_ERROR(Compare());
  SLIP_RETURN_IF_ERROR(CompareLevels());
  SLIP_DEBUG("decision", "schemas: the target lacks ", plan_.imports.size(), " versions, ", plan_.deletions.size(),
             " deletions and ", levels_.size(), " compatibility levels, and has ", plan_.conflicts.size(),
             " conflicts");
  if (kind_ == SchemaPassKind::kProof) {
    NoteUncopied();
    return Prove(samples);
  }

  const bool is_all_or_nothing = kind_ == SchemaPassKind::kForecast || kind_ == SchemaPassKind::kFirst;
  if (is_all_or_nothing) SLIP_RETURN_IF_ERROR(RefuseConflicts());
  SLIP_RETURN_IF_ERROR(CheckModes());
  if (is_all_or_nothing && !closed_.empty()) return closed_.begin()->second;
  if (kind_ == SchemaPassKind::kForecast) return absl::OkStatus();

  SLIP_RETURN_IF_ERROR(Write());
  NoteUncopied();
  if (kind_ == SchemaPassKind::kLast) return Prove(samples);

  // Outside IMPORT, the target may give the source's next id to another schema.
  if (!closed_.empty() || registries_.source.url == registries_.target.url) return absl::OkStatus();
  return NoteRefusal("", SubjectState::kUnknown, CheckImportMode(""));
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
  SLIP_ASSIGN_OR_RETURN(const RefusedSubjects by_source, RefreshSchemaListing(source_, registries_.at_source));
  for (const auto& [subject, why] : by_source) Note(subject, SubjectState::kUnknown, why.message());

  // An import would overwrite a version that the listing lacks.
  SLIP_ASSIGN_OR_RETURN(const RefusedSubjects by_target, RefreshSchemaListing(target_, registries_.at_target));
  if (!by_target.empty()) return by_target.begin()->second;

  std::set<SchemaId> taken_ids;
  const std::map<SchemaId, const ListedSchema*> originals = IndexSchemaIds(registries_.at_source);
  for (const ListedSchema& copy : registries_.at_target) {
    const auto original = originals.find(SchemaIdOf(copy));
    if (original == originals.end()) continue;
    SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(original->second->second.schema, copy.second.schema,
                                                       copy.first.subject, copy.second.id));
    if (!are_same) taken_ids.insert(original->first);
  }

  plan_ = PlanSchemas(registries_.at_source, registries_.at_target, taken_ids);
  result_.missing = plan_.imports.size();
  for (const auto& [name, conflict] : plan_.conflicts) Note(name.subject, SubjectState::kDiffers, conflict);
  for (const auto& [name, reference] : plan_.blocked)
    Note(name.subject, registries_.at_source.contains(reference) ? SubjectState::kBehind : SubjectState::kHidden,
         absl::StrCat("version ", name.version, " needs version ", reference.version, " of ", reference.subject,
                      ", which cannot be copied"));
  return absl::OkStatus();
}

absl::Status SchemaPass::CompareLevels() {
  std::set<std::string> subjects;
  for (const auto& [name, schema] : registries_.at_source)
    if (!schema.is_deleted) subjects.insert(name.subject);
  for (const auto& [name, conflict] : plan_.conflicts) subjects.erase(name.subject);  // it may be the target's own

  const auto compare = [this](const std::string& subject) -> absl::Status {
    SLIP_ASSIGN_OR_RETURN(const std::string wanted, source_.ReadCompatibility(subject));
    SLIP_ASSIGN_OR_RETURN(const std::string present, target_.ReadCompatibility(subject));
    if (!wanted.empty() && wanted != present) levels_[subject] = wanted;
    return absl::OkStatus();
  };
  for (const std::string& subject : subjects)
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kUnknown, compare(subject)));
  return absl::OkStatus();
}

absl::StatusOr<bool> SchemaPass::AreSame(const Schema& original, const Schema& copy, const std::string& subject,
                                         int32_t id) {
  const SchemaMatch match = CompareSchemas(original, copy);
  if (match != SchemaMatch::kOtherText) return match == SchemaMatch::kSame;

  const absl::StatusOr<int64_t> found = target_.LookUpId(subject, original);
  if (absl::IsNotFound(found.status()) || absl::IsFailedPrecondition(found.status())) return false;
  SLIP_RETURN_IF_ERROR(found.status());
  return *found == id;
}

absl::Status SchemaPass::RefuseConflicts() const {
  if (plan_.conflicts.empty()) return absl::OkStatus();
  const auto& [name, conflict] = *plan_.conflicts.begin();
  const size_t more = plan_.conflicts.size() - 1;
  return absl::FailedPreconditionError(
      absl::StrCat("subject ", name.subject, " conflicts with ", registries_.target.url, ": ", conflict,
                   more > 0 ? absl::StrCat(" (and ", more, " more)") : "", "; use an empty registry as the target"));
}

void SchemaPass::NoteUncopied() {
  const SchemaListing& target = registries_.at_target;
  for (const ListedSchema* const listed : plan_.imports)
    if (const auto& [name, schema] = *listed; !target.contains(name))
      Note(name.subject, SubjectState::kBehind, absl::StrCat("version ", name.version, " with id ", schema.id));

  for (const ListedSchema* const listed : plan_.deletions)
    if (const SubjectVersion& name = listed->first; target.contains(name) && !target.at(name).is_deleted)
      Note(name.subject, SubjectState::kBehind, absl::StrCat("the deletion of version ", name.version));

  for (const auto& [subject, level] : levels_)
    if (!findings_.contains(subject)) Note(subject, SubjectState::kOtherLevel, absl::StrCat("the source has ", level));
}

}  // namespace slipstream
