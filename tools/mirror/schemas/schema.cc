#include "tools/mirror/schemas/schema.h"

#include <absl/strings/match.h>
#include <absl/strings/strip.h>

#include <tuple>

#include "tools/mirror/schemas/registry_json.h"

namespace slipstream {

std::string ContextOfSubject(absl::string_view subject) {
  if (!absl::StartsWith(subject, ":.")) return "";
  const size_t end = subject.find(':', 1);
  return end == absl::string_view::npos ? "" : std::string(subject.substr(0, end + 1));
}

SchemaId SchemaIdOf(const ListedSchema& listed) { return {ContextOfSubject(listed.first.subject), listed.second.id}; }

std::vector<SubjectVersion> ReferencesOf(const ListedSchema& listed) {
  std::vector<SubjectVersion> versions;
  for (const SchemaReference& reference : listed.second.schema.references) {
    std::string subject = reference.to.subject;
    if (ContextOfSubject(subject).empty()) subject.insert(0, ContextOfSubject(listed.first.subject));
    versions.push_back({std::string(absl::StripPrefix(subject, ":.:")), reference.to.version});
  }
  return versions;
}

SchemaMatch CompareSchemas(const Schema& one, const Schema& other) {
  const auto without_text = [](const Schema& of) { return std::tie(of.type, of.references, of.metadata, of.rules); };
  if (without_text(one) != without_text(other)) return SchemaMatch::kOther;
  return one.text == other.text || AreSameJson(one.text, other.text) ? SchemaMatch::kSame : SchemaMatch::kOtherText;
}

}  // namespace slipstream
