// What a CutOver tells the user before it changes anything.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "audit/report_text.h"
#include "log/base/status.h"
#include "log/base/wording.h"
#include "tools/link/promote/cut_over.h"
#include "tools/link/topics/source_settings.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kRecently{10};  // two rounds of SourceEnds::AskLeaders
constexpr size_t kNamedMax = 50;

std::string DescribeAge(std::chrono::seconds age) {
  if (age < std::chrono::minutes(2)) return absl::StrCat(age.count(), " s");
  if (age < std::chrono::hours(2)) return absl::StrCat(age / std::chrono::minutes(1), " minutes");
  return absl::StrCat(age / std::chrono::hours(1), " hours");
}

// Returns the source's partitions that the target's topics lack, by the metadata that the link has. The audit skips the
// topics of `promote --topic`, and sees no partitions while the target does not respond.
std::vector<std::string> ListUncreatedPartitions(const LinkParts& parts, const Link& link) {
  std::vector<std::string> names;
  const auto add = [&](const std::string& name, const TopicMetadata* at_source, const std::string& copy) {
    const ClusterTopic* const at_target = parts.member.image().FindTopic(copy);
    if (at_source == nullptr || at_target == nullptr) return;
    for (const auto& [number, leader] : at_source->partitions)
      if (!at_target->partitions.contains(number)) names.push_back(TopicPartition{name, number}.ToString());
  };
  const ClusterMetadata& source = link.source_metadata();
  for (const auto& [copy, promoted] : parts.linked.promoted())
    add(promoted.link.source_topic, FindSourceOfPromoted(promoted, source, link.config()), copy);
  for (const auto& [copy, linked] : parts.linked.topics())
    if (const auto found = source.topics.find(linked.source_topic);
        found != source.topics.end() && linked.source_cluster == source.cluster_id && !parts.linked.IsPromoted(copy))
      add(linked.source_topic, &found->second, copy);
  return names;
}

// Returns lines with `names` and the report's missing topics and partitions. All fit into the buffer of a socket.
std::vector<std::string> NameUncreated(const AuditReport& report, std::vector<std::string> names) {
  constexpr size_t kNamesInLine = 50, kLinesMax = 40;
  std::vector<std::string> lines;
  for (const AuditItem& item : report.items()) {
    if (item.cause == Cause::kTopicMissing) names.push_back(absl::StrCat("topic ", item.name));
    if (item.cause == Cause::kPartitionMissing) names.push_back(TopicPartition{item.name, item.partition}.ToString());
  }
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  for (auto next = names.begin(); next != names.end();) {
    const bool is_last = lines.size() + 1 == kLinesMax || std::cmp_less_equal(names.end() - next, kNamesInLine);
    const auto first = std::exchange(next, is_last ? names.end() : next + kNamesInLine);
    lines.push_back(absl::StrCat("never copied: ", ListSomeNames({first, next}, kNamesInLine)));
  }
  return lines;
}

// Returns how many offsets the source still has for excused partitions that the link does not copy.
int64_t CountLeftOut(const AuditReport& report, const LinkedPartitions::Map& partitions) {
  int64_t offsets = 0;
  for (const AuditItem& item : report.items()) {
    if (item.kind != ItemKind::kPartition || item.cause != Cause::kFlag) continue;
    const auto found = partitions.find({item.name, item.partition});
    if (found == partitions.end() || found->second->copy.state() != MirrorState::kRunning) offsets += item.offsets;
  }
  return offsets;
}

}  // namespace

asio::awaitable<absl::Status> CutOver::Plan() {
  is_dry_run_ = true;
  SLIP_CO_RETURN_IF_ERROR(co_await Choose());
  if (state() == CutOverState::kComplete) co_return absl::OkStatus();
  if (state() == CutOverState::kBegun) {
    tell_(absl::StrCat("the cut-over of ", NameSomeTopics(handed_.Names()), " has begun, and would be completed"));
    co_return absl::OkStatus();
  }
  SLIP_CO_RETURN_IF_ERROR(co_await Check());
  AuditReport report;
  if (!order_.without_source) {
    SLIP_CO_RETURN_IF_ERROR(co_await AskForEnds(/*producers_have_stopped=*/false));
    SLIP_CO_ASSIGN_OR_RETURN(report, co_await Audit());
    SLIP_CO_RETURN_IF_ERROR(Refusal(report, /*counts_lag=*/false));
    SLIP_CO_RETURN_IF_ERROR(co_await CheckNothingIsLost());
  }
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForLead());
  SLIP_CO_RETURN_IF_ERROR(co_await WaitForFollowers([this] { return handed_.FirstWithSilentFollower(); },
                                                    "a broker of the target does not fetch it from the link"));
  SLIP_CO_RETURN_IF_ERROR(co_await producer_ids_.FindNext(parts_.member.epoch()));
  SLIP_CO_ASSIGN_OR_RETURN(const TransactionsByProducer transactions, co_await ListTransactions());
  int64_t lag = 0;
  for (const auto& [name, partition] : link_.partitions())
    if (fresh_.Has(partition->copy.target.topic)) lag += partition->copy.lag();
  tell_(absl::StrCat(handed_.Names().size(), " topics with ", handed_.CountLed(),
                     " partitions would be led by the target's own brokers",
                     is_by_topic() ? absl::StrCat(": ", ListSomeNames(handed_.Names(), kNamesInReportMax)) : ""));
  TellOfExcuses(report);
  if (order_.without_source) {
    SLIP_CO_RETURN_IF_ERROR(co_await TellWhatMayBeLost());
  } else {
    const int64_t left_out = CountLeftOut(report, link_.partitions());
    tell_(absl::StrCat(lag, " records are still to be copied",
                       left_out > 0 ? absl::StrCat(", and ", left_out, " of stopped partitions would be left out") : "",
                       "; the source's producers must have stopped by then"));
  }
  if (is_by_topic()) {
    TellOfRefusals(transactions);
  } else {
    const auto to_abort = std::ranges::count_if(fresh_.OpenTransactions(), [&](const OpenInCopy& open) {
      const auto known = transactions.find(open.producer_id);
      return known == transactions.end() || !IsEnding(known->second);
    });
    tell_(absl::StrCat(to_abort, " open transactions would be aborted"));
    TellOfUnknown(transactions);
  }
  if (!order_.without_source) co_await TellOfGroups();
  co_await TellOfHiddenLosses();
  if (const std::optional<int64_t> skip_to = PlanProducerIds())
    tell_(absl::StrCat("new producers at the target would get ids above ", *skip_to));
  TellOfAbsentBrokers();
  if (chosen_.all)
    tell_(absl::StrCat("broker ", parts_.self.value, " would leave the cluster"));
  else
    tell_(absl::StrCat("the link would continue with ", parts_.linked.topics().size() - handed_.Names().size(),
                       " topics"));
  TellOfSteps(report);
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> CutOver::TellWhatMayBeLost() {
  SLIP_CO_ASSIGN_OR_RETURN(const AuditReport report, co_await Audit());
  std::string uncreated;
  for (const AuditLine& line : SummarizeItems(report.items()))
    if (line.example.cause == Cause::kTopicMissing || line.example.cause == Cause::kPartitionMissing)
      absl::StrAppend(&uncreated, ", plus all records of ", line.items, " ", NameOf(line.example.kind),
                      line.items == 1 ? "" : "s", " that the target lacks");
  const size_t copies = fresh_.CountLed();
  size_t heard = 0, responding = 0;
  const auto now = std::chrono::system_clock::now();
  auto last = now;  // for the partition that was silent for the longest time
  for (const auto& [name, partition] : link_.partitions()) {
    if (!link_.IsLinked(*partition) || !partition->heard_end) continue;
    ++heard;
    last = std::min(last, *partition->heard_at);
    const bool responds = partition->source_responds();
    responding += responds && now - *partition->heard_at < kRecently ? 1 : 0;
  }
  if (heard > 0)
    tell_(absl::StrCat("the source last responded ",
                       DescribeAge(std::chrono::duration_cast<std::chrono::seconds>(now - last)), " ago: at least ",
                       link_.CountUncopied(), " records were still to be copied then", uncreated,
                       ". Records that the source received later are lost too"));
  if (heard < copies)
    tell_(absl::StrCat("the source has not responded for ", copies - heard, " of ", copies,
                       " partitions since the link was started: it is unknown how many records their copies lack"));
  if (responding > 0) tell_("the source still responds: without --without-source, promote would copy everything first");
  TellOfFindings(report, "promoted as it is: ");
  TellOfEarlierTroubles();
  TellOfGroupsAhead();
  for (const std::string& line : NameUncreated(report, ListUncreatedPartitions(parts_, link_))) tell_(line);
  if (const std::optional<std::string> unwritable = DescribeUnwritable())
    tell_(absl::StrCat(*unwritable, "; start that broker if producers with acks=all have to wait"));
  co_return absl::OkStatus();
}

void CutOver::TellOfEarlierTroubles() const {
  std::vector<std::string> names;
  for (const auto& [copy, entry] : parts_.linked.entries())
    if (!entry.trouble.empty() && fresh_.Has(copy)) names.push_back(copy);
  if (names.empty()) return;
  tell_(absl::StrCat("promoted as it is: the link had stopped copying ", ListSomeNames(names, kNamedMax), " (",
                     parts_.linked.Of(names.front()).trouble, ")"));
}

// The audit cannot find these without the source.
void CutOver::TellOfGroupsAhead() const {
  if (!link_.copies_groups()) return;
  std::vector<std::string> names;
  for (const auto& [name, group] : link_.copied_groups())
    if (group.state == GroupState::kAhead) names.push_back(name);
  if (names.empty()) return;
  tell_(absl::StrCat("promoted as it is: these groups are ahead of their last offsets at the source, and skip records ",
                     "unless they have read them here: ", ListSomeNames(names, kNamedMax)));
}

void CutOver::TellOfUnknown(const TransactionsByProducer& transactions) const {
  const auto unknown =
      std::ranges::count_if(transactions, [](const auto& entry) { return entry.second.state.empty(); });
  if (unknown > 0)
    tell_(absl::StrCat("the source does not report whether ", unknown,
                       " of the open transactions are committed, so they are aborted too; the link's user may need ",
                       "DESCRIBE for their transactional ids there"));
}

std::vector<std::string> CutOver::ListOvercompacted() const {
  std::vector<std::string> copies;
  for (const auto& [copy, entry] : parts_.linked.entries())
    if (entry.is_overcompacted && fresh_.Has(copy)) copies.push_back(copy);
  return copies;
}

asio::awaitable<void> CutOver::TellOfHiddenLosses() {
  if (const std::vector<std::string> copies = ListOvercompacted(); !copies.empty())
    tell_(DescribeOvercompacted(copies));
  if (!order_.without_source) co_await link_.promoted_watch().Look();
  if (const auto& written = link_.promoted_watch().written(); !written.empty()) {
    std::vector<std::string> names;
    for (const auto& [name, records] : written) names.push_back(name.ToString());
    tell_(absl::StrCat(
        names.front(), ": ", written.begin()->second.Describe(),
        names.size() > 1 ? absl::StrCat("; the source has new records in ", NameInReport("partition", names)) : ""));
  }
  if (const std::vector<std::string> returned = link_.promoted_watch().ListReturned(); !returned.empty())
    tell_(absl::StrCat("promoted earlier, and moved back to the source: ", NameTopicsInReport(returned),
                       ". The target lacks the records that the source has received in them since"));
}

}  // namespace slipstream
