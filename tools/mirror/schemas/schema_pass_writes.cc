// How a pass changes the target's registry.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/mirror/schemas/schema_pass.h"

namespace slipstream {

absl::Status SchemaPass::CheckImportMode(const std::string& subject) {
  const RegistryAccess& access = registries_.target;
  SLIP_ASSIGN_OR_RETURN(const std::string mode, target_.ReadMode(subject));
  if (mode == kImportMode) return absl::OkStatus();
  if (mode.empty())
    return absl::FailedPreconditionError(absl::StrCat(
        access.url, " has no import mode, so it would assign different schema ids; ", kImportingRegistries));

  const std::string context = ContextOfSubject(subject);
  SLIP_ASSIGN_OR_RETURN(const std::string of_context, target_.ReadMode(context));
  const std::string& scope = of_context == kImportMode ? subject : context;
  return absl::FailedPreconditionError(absl::StrCat(
      "the target's registry is in mode ", access.login.Quote(mode), ", but keeps schema ids only in mode IMPORT (",
      kImportingRegistries, "); run: ", access.PrintModeCommand(scope, kImportMode)));
}

// Applications at the target may use the alias, so only the user removes it.
absl::Status SchemaPass::RefuseToRemoveAlias(const std::string& subject) const {
  return absl::FailedPreconditionError(
      absl::StrCat("subject ", subject, " is an alias only in the target's registry; unless applications there use ",
                   "the alias, run: ", registries_.target.PrintSettingsDeletion(subject)));
}

absl::Status SchemaPass::CheckAlias(const std::string& subject) {
  const absl::StatusOr<RegistrySettings> present = target_.ReadOwnSettings(subject);
  // A login may import without the permission to read settings. The listing shows the aliases too.
  if (absl::IsPermissionDenied(present.status()) && !registries_.at_target.aliases.contains(subject))
    return absl::OkStatus();
  if (!present.ok() || !IsAlias(*present)) return present.status();

  SLIP_ASSIGN_OR_RETURN(const RegistrySettings wanted, source_.ReadOwnSettings(subject));
  if (!IsAlias(wanted)) return RefuseToRemoveAlias(subject);
  redirected_.insert(subject);
  return absl::OkStatus();
}

absl::Status SchemaPass::FindClosedSubjects() {
  std::set<std::string> with_versions;
  for (const ListedSchema* const listed : plan_.imports) with_versions.insert(listed->first.subject);
  for (const ListedSchema* const listed : plan_.deletions) with_versions.insert(listed->first.subject);
  std::set<std::string> subjects = with_versions;
  for (const auto& [subject, change] : settings_changes_) subjects.insert(subject);

  for (const std::string& subject : subjects) {
    absl::Status is_open = CheckImportMode(subject);
    if (is_open.ok() && with_versions.contains(subject)) is_open = CheckAlias(subject);
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, is_open));
    if (!is_open.ok()) closed_[subject] = is_open;
  }
  return absl::OkStatus();
}

// Outside IMPORT, the target may give the source's next id to another schema. Each context has its own mode.
absl::Status SchemaPass::CheckContextModes() {
  if (!closed_.empty() || registries_.source.url == registries_.target.url) return absl::OkStatus();
  for (const std::string& context : ListSchemaContexts(source_versions()))
    SLIP_RETURN_IF_ERROR(NoteRefusal("", SubjectState::kUnknown, CheckImportMode(context)));
  return absl::OkStatus();
}

absl::Status SchemaPass::WriteVersions() {
  SLIP_RETURN_IF_ERROR(registries_.misplaced_import);
  // A write to an alias would change the subject that it stands for. The alias comes back with the settings.
  for (const std::string& subject : redirected_) {
    const absl::Status lifted = target_.DeleteSettings(subject);
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, lifted));
    if (!lifted.ok()) closed_[subject] = lifted;
  }

  const auto is_there = [this](const SubjectVersion& version) { return target_versions().contains(version); };
  for (const ListedSchema* const listed : plan_.imports) {
    const std::string& subject = listed->first.subject;
    if (!std::ranges::all_of(ReferencesOf(*listed), is_there))
      Note(subject, SubjectState::kBehind, absl::StrCat("a reference of version ", listed->first.version));
    else if (!closed_.contains(subject))
      SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, Import(*listed)));
  }

  // A registry may refuse a reference to a deleted version, so these wait for their dependants.
  std::set<SubjectVersion> needed;
  for (const ListedSchema& listed : source_versions())
    if (!is_there(listed.first) && findings_.contains(listed.first.subject))
      for (SubjectVersion& reference : ReferencesOf(listed)) needed.insert(std::move(reference));

  for (const ListedSchema* const listed : plan_.deletions) {
    const SubjectVersion& name = listed->first;
    if (closed_.contains(name.subject) || !is_there(name) || needed.contains(name)) continue;
    SLIP_RETURN_IF_ERROR(NoteRefusal(name.subject, SubjectState::kRefused, Delete(name)));
  }
  return CompareSettings(redirected_);
}

absl::Status SchemaPass::Import(const ListedSchema& listed) {
  const auto& [name, original] = listed;
  ListedSchema sent = listed;
  // A registry refuses an id that it has, even if only an empty member differs.
  if (const auto form = other_forms_.find(SchemaIdOf(listed)); form != other_forms_.end()) {
    sent.second.schema.metadata = form->second.metadata;
    sent.second.schema.rules = form->second.rules;
  }
  absl::Status posted = target_.Import(sent);
  if (!posted.ok() && !IsRefusalOfRegistry(posted)) return posted;

  // Also after a refusal: an earlier try, or another mirror, may have written it.
  absl::StatusOr<RegisteredSchema> copy = posted.ok() ? target_.AwaitVersion(name) : target_.ReadVersion(name);
  if (!absl::IsNotFound(copy.status())) SLIP_RETURN_IF_ERROR(copy.status());
  if (!copy.ok() || copy->id != original.id) {
    SLIP_RETURN_IF_ERROR(posted);
    absl::Status misplaced = absl::DataLossError(
        absl::StrCat(registries_.target.url, " has accepted version ", name.version, " of ", name.subject, " with id ",
                     original.id, ", but ", copy.ok() ? absl::StrCat("has given it id ", copy->id) : "does not show it",
                     "; ", kImportingRegistries));
    if (copy.ok()) registries_.misplaced_import = misplaced;
    return misplaced;
  }

  SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(original.schema, copy->schema, name.subject, original.id));
  if (!are_same) {
    Note(name.subject, SubjectState::kDiffers, absl::StrCat("it has changed the schema with id ", original.id));
    return absl::OkStatus();
  }
  target_versions()[name] = *std::move(copy);
  ++result_.imported;
  return absl::OkStatus();
}

absl::Status SchemaPass::Delete(const SubjectVersion& version) {
  const absl::Status deleted = target_.DeleteSoftly(version);
  if (!absl::IsNotFound(deleted)) SLIP_RETURN_IF_ERROR(deleted);  // an earlier try may have deleted it
  target_versions().at(version).is_deleted = true;
  return absl::OkStatus();
}

}  // namespace slipstream
