// The ACLs that mirrors have created for one topic of the target, so that a later run may remove them. Pure.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <set>
#include <string>

#include "session/wire/messages/create_acls.h"

namespace slipstream {

// It keeps only a checksum of each rule: a principal may be a long certificate name, and a note has 4,096 bytes.
class AclNote {
 public:
  static AclNote Parse(absl::string_view text);  // empty if a later release wrote it
  std::string Print() const;

  void Add(const AclCreation& acl);  // unless the note is full
  bool Has(const AclCreation& acl) const;
  bool operator==(const AclNote&) const = default;

 private:
  std::set<uint32_t> checksums_;
};

}  // namespace slipstream
