// How a pass proves that consumers get the source's schemas from the target's registry.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "log/base/status.h"
#include "tools/mirror/schemas/schema_pass.h"

namespace slipstream {
namespace {

// Contexts without a mode of their own inherit the mode of this one.
constexpr char kGlobalSchemaContext[] = ":.__GLOBAL:";

}  // namespace

absl::Status SchemaPass::Prove(const SchemaSamples& samples) {
  for (const ListedSchema& listed : source_versions()) {
    const std::string& subject = listed.first.subject;
    if (findings_.contains(subject) || registries_.proven_ids.contains(SchemaIdOf(listed))) continue;
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject, SubjectState::kUnknown, ProveId(listed)));
  }

  for (const auto& [named, subject] : samples) {
    if (findings_.contains(subject.at_source) || registries_.proven_ids.contains({"", named.id})) continue;
    SLIP_RETURN_IF_ERROR(NoteRefusal(subject.at_source, SubjectState::kUnknown, ProveSample(named, subject)));
  }

  if (std::ranges::any_of(samples, [](const auto& sample) { return !sample.first.guid.empty(); })) CompareGuids();
  if (source_versions().empty() && findings_.empty())
    result_.steps.push_back(SchemasNotChecked(
        absl::StrCat(registries_.source.url,
                     " lists no schemas; check that it is the source's registry, and this login's permissions")));

  absl::Status asked = AddStepsToRemoveVersions();
  asked.Update(AddStepForGlobalSettings());
  AddStepForRepeatedSettings();
  asked.Update(AddStepToLeaveImport());
  if (!IsRefusalOfRegistry(asked)) return asked;
  result_.steps.push_back(SchemasNotChecked(absl::StrCat("a registry's settings: ", asked.message())));
  return absl::OkStatus();
}

absl::Status SchemaPass::ProveId(const ListedSchema& listed) {
  const auto& [name, original] = listed;
  // An alias may lead into another context, which has other ids.
  const bool is_alias = registries_.at_source.aliases.contains(name.subject);
  const std::string scope = is_alias ? ContextOfSubject(name.subject) : name.subject;
  SLIP_ASSIGN_OR_RETURN(const Schema copy, target_.ReadById(original.id, scope));
  SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(original.schema, copy, name.subject, original.id));
  if (are_same)
    registries_.proven_ids.insert(SchemaIdOf(listed));
  else
    Note(name.subject, SubjectState::kDiffers, absl::StrCat("consumers get another schema for id ", original.id));
  return absl::OkStatus();
}

absl::Status SchemaPass::ProveSample(const NamedSchema& named, const SampledSubject& subject) {
  const auto read = [&named](RegistryClient& registry, const std::string& name) {
    return named.guid.empty() ? registry.ReadById(named.id, name) : registry.ReadByGuid(named.guid);
  };
  const absl::StatusOr<Schema> original = read(source_, subject.at_source);
  if (absl::IsNotFound(original.status())) return absl::OkStatus();  // the record only looks as if it had a schema
  SLIP_RETURN_IF_ERROR(original.status());

  const auto is_original = [&](const ListedSchema* listed) { return listed->second.schema.text == original->text; };
  const std::string use =
      absl::StrCat("records use ", named.guid.empty() ? absl::StrCat("id ", named.id) : "GUID " + named.guid);
  const absl::StatusOr<Schema> copy = read(target_, subject.at_target);
  if (absl::IsNotFound(copy.status())) {
    const bool is_listed = std::ranges::any_of(plan_.imports, is_original);
    Note(subject.at_source, is_listed ? SubjectState::kBehind : SubjectState::kHidden, use);
    return absl::OkStatus();
  }
  if (!copy.ok() || !named.guid.empty()) return copy.status();  // a GUID is a hash of the schema

  SLIP_ASSIGN_OR_RETURN(const bool are_same, AreSame(*original, *copy, subject.at_source, named.id));
  if (!are_same) Note(subject.at_source, SubjectState::kDiffers, use + ", which means another schema there");
  return absl::OkStatus();
}

void SchemaPass::CompareGuids() {
  for (const auto& [name, original] : source_versions()) {
    const auto copy = target_versions().find(name);
    if (copy == target_versions().end() || original.schema.guid.empty()) continue;
    if (copy->second.schema.guid != original.schema.guid)
      Note(name.subject, SubjectState::kDiffers, absl::StrCat("version ", name.version, " has another GUID there"));
  }
}

absl::Status SchemaPass::AddStepsToRemoveVersions() {
  const RegistryAccess& access = registries_.target;
  std::set<std::string> checked;
  const auto add = [&](MoveStep step, const std::vector<SubjectVersion>& versions, bool erases) -> absl::Status {
    for (const SubjectVersion& name : versions) {
      // A request to an alias would delete a version of the subject that it stands for.
      if (checked.insert(name.subject).second) {
        SLIP_ASSIGN_OR_RETURN(const RegistrySettings settings, target_.ReadOwnSettings(name.subject));
        if (IsAlias(settings)) step.commands.push_back(access.PrintSettingsDeletion(name.subject));
      }
      if (!target_versions().at(name).is_deleted)
        step.commands.push_back(access.PrintVersionDeletion(name, /*is_permanent=*/false));
      if (erases) step.commands.push_back(access.PrintVersionDeletion(name, /*is_permanent=*/true));
    }
    if (!step.commands.empty()) result_.steps.push_back(std::move(step));
    return absl::OkStatus();
  };

  SLIP_RETURN_IF_ERROR(
      add({.cause = "registry-extra-versions",
           .text = "only the target's schema registry has these versions: the source has erased them, or somebody has "
                   "registered them at the target. Soft-delete the erased versions, so that their records still decode",
           .is_manual = true},
          plan_.surplus, /*erases=*/false));
  return add({.cause = "registry-reused-versions",
              .text = "these versions differ at the target: the source has reused their numbers, or somebody has "
                      "changed the target. If no record needs the target's schemas, erase them and copy again",
              .is_manual = true},
             plan_.occupied, /*erases=*/true);
}

absl::Status SchemaPass::AddStepToLeaveImport() {
  const std::set<std::string> contexts = ListSchemaContexts(source_versions());
  std::set<std::string> scopes = contexts;
  for (const auto& [name, schema] : source_versions()) scopes.insert(name.subject);

  MoveStep step{.cause = kRegistryModeStep,
                .text =
                    "the target's schema registry is still in mode IMPORT, where producers cannot add a schema; "
                    "change that only when the last application moves, and no mirror or link copies schemas"};
  for (const std::string& scope : scopes) {
    SLIP_ASSIGN_OR_RETURN(const std::string mode,
                          contexts.contains(scope) ? target_.ReadMode(scope) : target_.ReadOwnMode(scope));
    if (mode == kImportMode) step.commands.push_back(registries_.target.PrintModeCommand(scope, "READWRITE"));
  }

  const absl::StatusOr<std::string> global = target_.ReadOwnMode(kGlobalSchemaContext);
  if (!IsRefusalOfRegistry(global.status())) SLIP_RETURN_IF_ERROR(global.status());  // not every registry has it
  if (global.ok() && *global == kImportMode)
    step.commands.push_back(registries_.target.PrintModeCommand(kGlobalSchemaContext, "READWRITE"));

  if (!step.commands.empty()) result_.steps.push_back(std::move(step));
  return absl::OkStatus();
}

}  // namespace slipstream
