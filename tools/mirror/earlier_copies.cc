#include "tools/mirror/earlier_copies.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "tools/mirror/topics/copy_login.h"

namespace slipstream {

asio::awaitable<void> EarlierCopies::Remember(const TopicOwners& noted) {
  const std::vector<std::string> named = config_.topics.LiteralNames();
  std::set<std::string> doubtful;
  for (const auto& [copy, topic] : noted) {
    if (source_.topics().contains(topic) || !source_.selection().Selects(topic, {}) || config_.names.Of(topic) != copy)
      continue;
    const CopiedBy by = WhoHasCopied(origins_.at_target(), copy, source_.metadata(), config_.source.client.security);
    if (by == CopiedBy::kThisLogin || source_.metadata().topics.contains(topic) ||
        std::ranges::find(named, topic) != named.end())
      source_.Remember(topic);
    else if (!asked_.contains(topic))
      doubtful.insert(topic);
  }
  const auto forbidden = co_await FindForbiddenTopics(source_.client(), doubtful);
  if (!forbidden.ok()) co_return;  // the next refresh asks again
  asked_.insert(doubtful.begin(), doubtful.end());
  for (const std::string& name : doubtful)
    if (!std::ranges::binary_search(*forbidden, name)) source_.Remember(name);
  if (!forbidden->empty()) notice_({.severity = NoticeSeverity::kWarning, .text = DescribeOthersCopies(*forbidden)});
}

asio::awaitable<void> EarlierCopies::ReportForbidden() {
  const TopicOwners noted = origins_.NotedOwners();
  co_await Remember(noted);
  std::set<std::string> unlisted;
  for (const auto& [name, watched] : source_.topics())
    if (!source_.metadata().topics.contains(name)) unlisted.insert(name);
  const auto forbidden = co_await FindForbiddenTopics(source_.client(), std::move(unlisted));
  if (!forbidden.ok()) co_return;
  for (const std::string& name : *forbidden)
    notice_({.severity = NoticeSeverity::kWarning,
             .text = absl::StrCat(name, " was copied before, and would fail: ", source_.Forbidden(name).message())});
}

}  // namespace slipstream
