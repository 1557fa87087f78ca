// Names the items that share a line of a report, which itself has only one example.
#pragma once

#include <string>
#include <vector>

#include "audit/audit_report.h"
#include "fetcher/topic_patterns.h"

namespace slipstream {

// Returns a text such as "group:billing, group:stats". REQUIRES: the line fails.
inline std::string ListItemsOf(const AuditLine& line, const AuditReport& report) {
  constexpr size_t kNamedMax = 50;
  std::vector<std::string> labels;
  for (const AuditItem& item : report.items())
    if (item.fails && item.cause == line.example.cause && item.kind == line.example.kind)
      labels.push_back(item.Label());
  return ListSomeNames(labels, kNamedMax);
}

}  // namespace slipstream
