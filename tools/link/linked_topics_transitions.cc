// LinkedTopics: all changes of a topic's state.
#include <absl/algorithm/container.h>
#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <initializer_list>
#include <utility>

#include "log/base/status.h"
#include "tools/link/linked_topics.h"

namespace slipstream {
namespace {

// A wrong state is an error and no crash: the target's notes may change it while the caller waits for a response.
absl::StatusOr<LinkEntry*> EntryInState(LinkFile& file, const std::string& topic,
                                        std::initializer_list<LinkState> allowed) {
  LinkEntry& entry = file.topics[topic];
  if (absl::c_linear_search(allowed, entry.state)) return &entry;
  return absl::InternalError(
      absl::StrCat("the link cannot take this step for topic ", topic, ", whose state is '", NameOf(entry.state), "'"));
}

// Removes a part of the entry. The remaining parts decide its next state.
template <class Part>
void RemoveFromEntry(LinkEntry& entry, std::optional<Part> LinkEntry::*part) {
  (entry.*part).reset();
  entry.state = StoredStateOf(entry);
}

void ReleaseEntry(LinkEntry& entry) {
  RemoveFromEntry(entry, &LinkEntry::own);
  RemoveFromEntry(entry, &LinkEntry::link);
}

void ForgetLostPartitions(LinkFile& file, const LinkedTopics::Links& topics) {
  std::erase_if(file.lost, [&topics](const auto& lost) { return topics.contains(lost.first.topic); });
}

}  // namespace

absl::Status LinkedTopics::BecomeNewCopies(const Links& topics) {
  LinkFile changed = content_;
  for (const auto& [name, link] : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry,
                          EntryInState(changed, name,
                                       {LinkState::kUnlinked, LinkState::kBorrowed, LinkState::kProvingEmpty,
                                        LinkState::kCopy, LinkState::kFailback, LinkState::kFinished}));
    // The trouble ends only when the new copy runs.
    *entry = {.state = LinkState::kCopy, .link = link, .trouble = entry->trouble};
  }
  ForgetLostPartitions(changed, topics);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeBorrowed(std::map<std::string, SettingsBeforeLink> topics) {
  LinkFile changed = content_;
  for (auto& [name, own] : topics) {
    SLIP_ASSIGN_OR_RETURN(
        LinkEntry* const entry,
        EntryInState(changed, name, {LinkState::kUnlinked, LinkState::kBorrowed, LinkState::kFinished}));
    if (entry->state == LinkState::kBorrowed) continue;  // its present settings may be the link's

    for (auto& [setting, value] : own.settings) std::erase_if(value, absl::ascii_isspace);  // as in "compact, delete"
    entry->state = LinkState::kBorrowed;
    entry->own = std::move(own);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeTakenOver(const Links& topics) {
  LinkFile changed = content_;
  for (const auto& [name, link] : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry, EntryInState(changed, name, {LinkState::kBorrowed}));
    entry->state = entry->own->seemed_empty ? LinkState::kProvingEmpty : LinkState::kFailback;
    entry->link = link;
    entry->finished.reset();
  }
  ForgetLostPartitions(changed, topics);
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeProvenEmpty(const Names& topics) {
  if (topics.empty()) return absl::OkStatus();
  LinkFile changed = content_;
  for (const std::string& name : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry, EntryInState(changed, name, {LinkState::kProvingEmpty}));
    entry->state = LinkState::kCopy;
    entry->own.reset();
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeGivenBack(const std::string& topic) {
  LinkFile changed = content_;
  SLIP_ASSIGN_OR_RETURN(
      LinkEntry* const entry,
      EntryInState(changed, topic, {LinkState::kProvingEmpty, LinkState::kCopy, LinkState::kFailback}));
  RemoveFromEntry(*entry, &LinkEntry::link);
  return Replace(std::move(changed));
}

// AddPromoted may have found a note for a borrowed topic.
absl::Status LinkedTopics::BecomeRestored(const Names& topics) {
  if (topics.empty()) return absl::OkStatus();
  LinkFile changed = content_;
  for (const std::string& name : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry,
                          EntryInState(changed, name, {LinkState::kBorrowed, LinkState::kPromoted}));
    RemoveFromEntry(*entry, &LinkEntry::own);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeReleased(const Names& topics) {
  if (topics.empty()) return absl::OkStatus();
  LinkFile changed = content_;
  for (const std::string& name : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry, EntryInState(changed, name,
                                                               {LinkState::kProvingEmpty, LinkState::kCopy,
                                                                LinkState::kFailback, LinkState::kPromoting}));
    ReleaseEntry(*entry);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BecomeForgotten(const Names& topics) {
  if (topics.empty()) return absl::OkStatus();
  LinkFile changed = content_;
  for (const std::string& name : topics) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry, EntryInState(changed, name, {LinkState::kPromoted}));
    RemoveFromEntry(*entry, &LinkEntry::promoted);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::BeginCutOver(bool of_all, const PromotedTopics& promoted) {
  LinkFile changed = content_;
  for (const auto& [name, topic] : promoted) {
    SLIP_ASSIGN_OR_RETURN(
        LinkEntry* const entry,
        EntryInState(changed, name, {LinkState::kProvingEmpty, LinkState::kCopy, LinkState::kFailback}));
    entry->state = LinkState::kPromoting;
    entry->promoted = topic;
  }
  changed.has_cut_over_begun = changed.has_cut_over_begun || of_all;
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::EndCutOver() {
  LinkFile changed = content_;
  for (auto& [name, entry] : changed.topics) {
    if (entry.link) ReleaseEntry(entry);  // a borrowed topic still needs its settings
    RemoveFromEntry(entry, &LinkEntry::promoted);
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::AddPromoted(const PromotedTopics& complete, const PromotedTopics& begun) {
  PromotedTopics all = complete;
  all.insert(begun.begin(), begun.end());

  LinkFile changed = content_;
  for (const auto& [name, topic] : all) {
    SLIP_ASSIGN_OR_RETURN(LinkEntry* const entry,
                          EntryInState(changed, name,
                                       {LinkState::kUnlinked, LinkState::kBorrowed, LinkState::kProvingEmpty,
                                        LinkState::kCopy, LinkState::kFailback, LinkState::kFinished}));
    if (begun.contains(name)) entry->link = topic.link;
    entry->state = entry->link ? LinkState::kPromoting : LinkState::kPromoted;
    entry->promoted = topic;
  }
  return Replace(std::move(changed));
}

absl::Status LinkedTopics::NoteFinished(const PromotedTopics& topics) {
  LinkFile changed = content_;
  for (const auto& [name, topic] : topics) {
    LinkEntry& entry = changed.topics[name];
    if (entry.state == LinkState::kUnlinked) entry.state = LinkState::kFinished;
    entry.finished = topic;
  }
  return Replace(std::move(changed));
}

}  // namespace slipstream
