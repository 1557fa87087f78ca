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
        access.url, " has no import mode, so it would choose other ids; use a registry that has one as the target"));

  const std::string context = ContextOfSubject(subject);
  SLIP_ASSIGN_OR_RETURN(const std::string of_context, target_.ReadMode(context));
  const std::string& scope = of_context == kImportMode ? subject : context;
  return absl::FailedPreconditionError(
      absl::StrCat("the target's registry is in mode ", access.login.Quote(mode),
                   ", and keeps ids only in IMPORT; run: ", access.PrintModeCommand(scope, kImportMode)));
}

absl::Status SchemaPass::CheckModes() {
  std::set<std::string> subjects;
  for (const ListedSchema* const listed : plan_.imports) subjects.insert(listed->first.subject);
  for (const ListedSchema* const listed : plan_.deletions) subjects.insert(listed->first.subject);
  for (const auto& [subject, level] : levels_) subjects.insert(subject);

  for (const std::string& subject : subjects) {
    const absl::Status is_open = CheckImportMode(subject);
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, is_open));
    if (!is_open.ok()) closed_[subject] = is_open;
  }
  return absl::OkStatus();
}

absl::Status SchemaPass::Write() {
  SLIP_RETURN_IF_ERROR(registries_.misplaced_import);
  const auto is_there = [this](const SubjectVersion& version) { return registries_.at_target.contains(version); };
  for (const ListedSchema* const listed : plan_.imports) {
    const std::string& subject = listed->first.subject;
    if (!std::ranges::all_of(ReferencesOf(*listed), is_there))
      Note(subject, SubjectState::kBehind, absl::StrCat("a reference of version ", listed->first.version));
    else if (!closed_.contains(subject))
      SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, Import(*listed)));
  }

  // A registry may refuse a reference to a deleted version, so these wait for their dependants.
  std::set<SubjectVersion> needed;
  for (const ListedSchema& listed : registries_.at_source)
    if (!is_there(listed.first) && findings_.contains(listed.first.subject))
      for (SubjectVersion& reference : ReferencesOf(listed)) needed.insert(std::move(reference));

  for (const ListedSchema* const listed : plan_.deletions) {
    const SubjectVersion& name = listed->first;
    if (closed_.contains(name.subject) || !is_there(name) || needed.contains(name)) continue;
    SLIP_RETURN_IF_ERROR(NoteRefusal(name.subject, SubjectState::kRefused, Delete(name)));
  }

  for (const auto& [subject, level] : levels_)
    if (!closed_.contains(subject))
      SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kRefused, target_.SetCompatibility(subject, level)));
  if (std::exchange(levels_, {}).empty()) return absl::OkStatus();
  return CompareLevels();
}

absl::Status SchemaPass::Import(const ListedSchema& listed) {
  const auto& [name, original] = listed;
  absl::Status posted = target_.Import(listed);
  if (!posted.ok() && !IsRefusalOfRegistry(posted)) return posted;

  // Also after a refusal: an earlier try, or another mirror, may have written it.
  absl::StatusOr<RegisteredSchema> copy = posted.ok() ? target_.AwaitVersion(name) : target_.ReadVersion(name);
  if (!absl::IsNotFound(copy.status())) SLIP_RETURN_IF_ERROR(copy.status());
  if (!copy.ok() || copy->id != original.id) {
    SLIP_RETURN_IF_ERROR(posted);
    absl::Status misplaced = absl::DataLossError(
        absl::StrCat(registries_.target.url, " has accepted version ", name.version, " of ", name.subject, " with id ",
                     original.id, ", but ", copy.ok() ? absl::StrCat("has given it id ", copy->id) : "does not show it",
                     "; check that this registry can import, and start again"));
    if (copy.ok()) registries_.misplaced_import = misplaced;
    return misplaced;
  }

  SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(original.schema, copy->schema, name.subject, original.id));
  if (!are_same) {
    Note(name.subject, SubjectState::kDiffers, absl::StrCat("it has changed the schema with id ", original.id));
    return absl::OkStatus();
  }
  registries_.at_target[name] = *std::move(copy);
  ++result_.imported;
  return absl::OkStatus();
}

absl::Status SchemaPass::Delete(const SubjectVersion& version) {
  const absl::Status deleted = target_.DeleteSoftly(version);
  if (!absl::IsNotFound(deleted)) SLIP_RETURN_IF_ERROR(deleted);  // an earlier try may have deleted it
  registries_.at_target.at(version).is_deleted = true;
  return absl::OkStatus();
}

}  // namespace slipstream
