// One pass over both registries: it compares them, and may copy and prove. The README has its steps.
#pragma once

#include <absl/status/status.h>

#include <atomic>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "audit/facts.h"
#include "tools/mirror/schemas/registry_client.h"
#include "tools/mirror/schemas/schema.h"
#include "tools/mirror/schemas/schema_plan.h"
#include "tools/mirror/schemas/schema_records.h"

namespace slipstream {

enum class SchemaPassKind : uint8_t {
  kForecast,  // only reads: says whether a first copy would begin
  kProof,     // only reads: also fetches each id as a consumer does
  kFirst,     // copies, unless it finds a conflict or a target outside IMPORT
  kRunning,   // copies what it can, at a limited rate
  kLast,      // copies what it can, and proves
};

// Both registries, and what earlier passes have read there.
struct RegistryPair {
  RegistryAccess source, target;
  SchemaListing at_source = {}, at_target = {};
  std::set<SchemaId> proven_ids = {};
  absl::Status misplaced_import = {};  // the target has not kept an id or a version, so it gets no more
};

struct SchemaPassResult {
  absl::Status status;                 // why the pass has ended early
  std::vector<SubjectFacts> subjects;  // the error is among them, without a name
  std::vector<MoveStep> steps;
  size_t missing = 0, imported = 0;  // versions
};

// Blocking, for one call of Run.
class SchemaPass {
 public:
  // `registries` and `stop` outlive this.
  SchemaPass(SchemaPassKind kind, RegistryPair& registries, const std::atomic<bool>& stop);

  SchemaPassResult Run(const SchemaSamples& samples) &&;

 private:
  absl::Status TakeSteps(const SchemaSamples& samples);
  // Keeps the worst finding of each subject.
  void Note(const std::string& subject, SubjectState state, absl::string_view detail);
  // Notes a refusal of one request, and returns any other error.
  absl::Status NoteRefusal(const std::string& subject, SubjectState state, const absl::Status& result);

  // --- comparing
  absl::Status Compare();
  absl::Status CompareLevels();
  // `copy` has this id in the target's `subject`.
  absl::StatusOr<bool> AreSame(const Schema& original, const Schema& copy, const std::string& subject, int32_t id);
  absl::Status RefuseConflicts() const;
  void NoteUncopied();

  // --- copying
  absl::Status CheckImportMode(const std::string& subject);
  absl::Status CheckModes();
  absl::Status Write();
  absl::Status Import(const ListedSchema& listed);
  absl::Status Delete(const SubjectVersion& version);

  // --- proving
  absl::Status Prove(const SchemaSamples& samples);
  absl::Status ProveId(const ListedSchema& listed);
  absl::Status ProveSample(const NamedSchema& named, const SampledSubject& subject);
  void CompareGuids();
  absl::Status AddStepToLeaveImport();
  absl::Status AddStepForDefaultLevels();

  const SchemaPassKind kind_;
  RegistryPair& registries_;
  RegistryClient source_, target_;
  SchemaPlan plan_;
  std::map<std::string, std::string> levels_;   // the source's compatibility, where the target has another
  std::map<std::string, absl::Status> closed_;  // subjects that need a write, and are outside IMPORT
  std::map<std::string, SubjectFacts> findings_;
  SchemaPassResult result_;
};

}  // namespace slipstream
