#include "fetcher/follow/partition_trouble.h"

#include <absl/strings/ascii.h>

#include <utility>

namespace slipstream {
namespace {

constexpr std::chrono::seconds kPatienceWithRetries{30};

// "rename /copy/t-0/7.tmp: No such file" -> ": No such file"; "bad CRC at 17" -> "bad CRC at "
std::string CauseWithoutPlace(absl::string_view words) {
  const size_t path_end = words.find(": ", words.find('/'));
  if (path_end != absl::string_view::npos) words.remove_prefix(path_end);
  std::string rest(words);
  std::erase_if(rest, [](char c) { return absl::ascii_isdigit(static_cast<unsigned char>(c)); });
  return rest;
}

}  // namespace

bool PartitionTrouble::Add(const absl::Status& why, bool lasting, Clock::TimePoint now) {
  if (!any()) since_ = now;
  why_ = why;
  lasting_ = lasting || now - since_ >= kPatienceWithRetries;
  return reported_.insert(CauseWithoutPlace(why.message())).second;
}

bool PartitionTrouble::End() { return std::exchange(*this, PartitionTrouble()).any(); }

}  // namespace slipstream
