#include "tools/mirror/topics/created_acls.h"

#include <algorithm>
#include <utility>

#include "audit/group_members.h"
#include "log/base/status.h"
#include "session/admin/topic_facts.h"
#include "tools/copies/notes/note_store.h"
#include "tools/mirror/group_rules.h"

namespace slipstream {

asio::awaitable<absl::StatusOr<AclNotes>> ReadAclNotes(Admin& target) {
  NoteStore store(target);
  NotesOfGroup read = co_await store.Read(kAclsGroup, NoteLookup::kIfListed);
  SLIP_CO_ASSIGN_OR_RETURN(const StoredNotes stored, std::move(read).NoneIfRefused());
  AclNotes notes;
  for (const auto& [partition, note] : stored) notes[partition.topic] = AclNote::Parse(note.text);
  co_return notes;
}

std::vector<AclCreation> FindNotedAcls(const AclNotes& notes, const std::set<AclCreation>& present) {
  std::vector<AclCreation> noted;
  for (const AclCreation& acl : present)
    if (const auto note = notes.find(acl.resource_name); note != notes.end() && note->second.Has(acl))
      noted.push_back(acl);
  return noted;
}

std::vector<AclCreation> FindRevokedAcls(const AclNotes& notes, const std::set<AclCreation>& present,
                                         const std::vector<AclCreation>& wanted) {
  std::vector<AclCreation> revoked = FindNotedAcls(notes, present);
  std::erase_if(revoked, [&wanted](const AclCreation& acl) { return std::ranges::binary_search(wanted, acl); });
  return revoked;
}

std::vector<AclCreation> TakeLastAcls(const std::vector<DescribeAclsResource>& target,
                                      std::vector<AclCreation>& revoked) {
  std::map<std::string, size_t> left;
  for (const AclCreation& acl : revoked) left[acl.resource_name] = 0;
  for (auto& [topic, count] : left)
    for (const DescribeAclsResource& resource : target)
      if (AppliesToTopic(resource, topic)) count += resource.acls.size();

  std::vector<AclCreation> last;
  for (const AclCreation& acl : std::exchange(revoked, {}))
    (--left.at(acl.resource_name) == 0 ? last : revoked).push_back(acl);
  return last;
}

asio::awaitable<absl::StatusOr<std::set<std::string>>> FindTopicsWithReaders(Admin& target) {
  const Admin::GroupFilter is_wanted = MayBeCopied;
  const GroupsWithOffsets found = co_await target.ReadGroups(is_wanted, std::set<std::string>());
  SLIP_CO_RETURN_IF_ERROR(found.incomplete);
  std::set<std::string> ids;
  for (const FetchedOffsetsOfGroup& group : found.groups) ids.insert(group.group_id);
  if (ids.empty()) co_return ids;
  SLIP_CO_ASSIGN_OR_RETURN(const std::set<std::string> running, co_await FindGroupsWithMembers(target, ids));

  // Consumers commit a leader epoch, and mirrors do not.
  const auto has_epoch = [](const FetchedOffset& offset) { return offset.committed_leader_epoch >= LeaderEpoch{0}; };
  std::set<std::string> topics;
  for (const FetchedOffsetsOfGroup& group : found.groups) {
    SLIP_CO_RETURN_IF_ERROR(target.GroupRefusal(group.group_id, "reading the group's offsets", group.error_code));
    for (const FetchedOffsetsOfTopic& topic : group.topics)
      if (running.contains(group.group_id) || std::ranges::any_of(topic.partitions, has_epoch))
        topics.insert(topic.name);
  }
  co_return topics;
}

asio::awaitable<absl::Status> StoreAclNotes(Admin& target, const MirroredTopics& topics, const AclNotes& stored,
                                            const std::set<AclCreation>& own) {
  AclNotes now;
  for (const AclCreation& acl : own) now[acl.resource_name].Add(acl);
  StoredNotes changed;
  for (const auto& [from, to] : topics) {
    const auto before = stored.find(to);
    if (now[to] != (before == stored.end() ? AclNote() : before->second)) changed[{to, 0}].text = now[to].Print();
  }
  if (changed.empty()) co_return absl::OkStatus();

  NoteStore store(target);
  const WrittenNotes written = co_await store.Write(kAclsGroup, std::move(changed));
  co_return written.is_refused() ? absl::OkStatus() : written.status();
}

}  // namespace slipstream
