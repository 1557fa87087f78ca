#include "tools/copies/notes/acl_note.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <span>
#include <utility>

#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr char kAclNoteFormat[] = "1";
constexpr size_t kNotedAclsMax = 450;  // of 9 bytes each

uint32_t ChecksumOfAcl(const AclCreation& acl) {
  const std::string text = absl::StrCat(int{std::to_underlying(acl.permission_type)}, " ",
                                        int{std::to_underlying(acl.operation)}, " ", acl.host, " ", acl.principal);
  return Crc32c(std::as_bytes(std::span(text)));
}

}  // namespace

AclNote AclNote::Parse(absl::string_view text) {
  AclNote note;
  if (!absl::ConsumePrefix(&text, absl::StrCat(kAclNoteFormat, " "))) return note;
  for (const absl::string_view word : absl::StrSplit(text, ' '))
    if (uint32_t checksum = 0; absl::SimpleHexAtoi(word, &checksum)) note.checksums_.insert(checksum);
  return note;
}

std::string AclNote::Print() const {
  std::string text = kAclNoteFormat;
  for (const uint32_t checksum : checksums_) absl::StrAppend(&text, " ", absl::Hex(checksum));
  return text;
}

void AclNote::Add(const AclCreation& acl) {
  if (checksums_.size() < kNotedAclsMax) checksums_.insert(ChecksumOfAcl(acl));
}

bool AclNote::Has(const AclCreation& acl) const { return checksums_.contains(ChecksumOfAcl(acl)); }

}  // namespace slipstream
