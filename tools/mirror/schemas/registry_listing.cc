#include "tools/mirror/schemas/registry_listing.h"

#include <iterator>
#include <set>
#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

absl::Status RefreshSubject(RegistryClient& registry, const std::string& subject, bool is_live,
                            SchemaListing& listing) {
  // In this order, a version that is registered meanwhile does not look deleted.
  SLIP_ASSIGN_OR_RETURN(std::set<int32_t> all, registry.ListVersions(subject, /*with_deleted=*/true));
  absl::StatusOr<std::set<int32_t>> live = registry.ListVersions(subject, /*with_deleted=*/false);
  if (!is_live && absl::IsNotFound(live.status())) live.emplace();
  SLIP_RETURN_IF_ERROR(live.status());
  all.insert(live->begin(), live->end());

  for (auto known = listing.lower_bound({subject, 0}); known != listing.end() && known->first.subject == subject;)
    known = all.contains(known->first.version) ? std::next(known) : listing.erase(known);

  for (const int32_t number : all) {
    const SubjectVersion version{subject, number};
    if (!listing.contains(version)) {
      SLIP_ASSIGN_OR_RETURN(listing[version], registry.ReadVersion(version));
    }
    listing.at(version).is_deleted = !live->contains(number);
  }
  return absl::OkStatus();
}

std::set<std::string> FindUnlistedReferences(const SchemaListing& listing) {
  std::set<std::string> subjects;
  for (const ListedSchema& listed : listing)
    for (const SubjectVersion& reference : ReferencesOf(listed))
      if (!listing.contains(reference)) subjects.insert(reference.subject);
  return subjects;
}

}  // namespace

absl::StatusOr<RefusedSubjects> RefreshSchemaListing(RegistryClient& registry, SchemaListing& listing) {
  SLIP_ASSIGN_OR_RETURN(std::set<std::string> all, registry.ListSubjects(/*with_deleted=*/true));
  SLIP_ASSIGN_OR_RETURN(const std::set<std::string> live, registry.ListSubjects(/*with_deleted=*/false));
  all.insert(live.begin(), live.end());
  std::erase_if(listing, [&all](const ListedSchema& listed) { return !all.contains(listed.first.subject); });

  RefusedSubjects refused;
  const auto refresh = [&](const std::string& subject) {
    absl::Status read = RefreshSubject(registry, subject, live.contains(subject), listing);
    if (!IsRefusalOfRegistry(read)) return read;

    ForgetSubject(subject, listing);
    if (all.contains(subject)) refused[subject] = read;
    return absl::OkStatus();
  };
  for (const std::string& subject : all) SLIP_RETURN_IF_ERROR(refresh(subject));

  // A schema and its references may have been registered while the subjects were read.
  for (const std::string& subject : FindUnlistedReferences(listing)) SLIP_RETURN_IF_ERROR(refresh(subject));
  return refused;
}

void ForgetSubject(const std::string& subject, SchemaListing& listing) {
  listing.erase(listing.lower_bound({subject, 0}), listing.upper_bound({subject, INT32_MAX}));
}

}  // namespace slipstream
