#include "mirror/topics/copy_login.h"

#include <absl/strings/str_cat.h>

#include "fetcher/topic_patterns.h"
#include "log/crc32c.h"

namespace slipstream {

std::string LoginMark(const SecurityConfig& security) {
  if (!security.uses_sasl()) return security.uses_tls() && security.tls.has_certificate() ? "" : "anonymous";
  if (!UsesPassword(security.sasl.mechanism) || security.sasl.username.empty()) return "";
  return absl::StrCat(absl::Hex(Crc32c(AsBytes(security.sasl.username)), absl::kZeroPad8));  // it may be an API key
}

CopiedBy WhoHasCopied(const NotesByTopic& notes, const std::string& copy, const ClusterMetadata& source,
                      const SecurityConfig& security) {
  const std::string ours = LoginMark(security);
  const auto note = notes.find(copy);
  if (ours.empty() || note == notes.end()) return CopiedBy::kUnknown;
  const auto noted = note->second.logins.find(source.cluster_id);
  if (noted == note->second.logins.end()) return CopiedBy::kUnknown;
  return noted->second == ours ? CopiedBy::kThisLogin : CopiedBy::kOtherLogin;
}

std::string DescribeOthersCopies(const std::vector<std::string>& topics) {
  return absl::StrCat(
      "left out, because the source forbids them and their copies may be another user's: ", ListSomeNames(topics),
      ". Allow this client to DESCRIBE those that are yours; exclude the others");
}

}  // namespace slipstream
