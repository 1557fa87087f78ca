#include "tools/mirror/position/repair_header.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"
#include "tools/mirror/position/record_stretch.h"

namespace slipstream {
namespace {

std::optional<absl::string_view> RepairHeaderOf(const Record& record) {
  if (record.value) return std::nullopt;
  const std::optional<RecordHeader> first = RecordHeaders(record.headers).Next();
  if (!first || first->key != kRepairHeader || !first->value) return std::nullopt;
  return AsText(*first->value);
}

}  // namespace

std::string RepairedCopyId(const std::string& source_cluster, const std::string& target_cluster,
                           const Uuid& source_topic_id) {
  return absl::StrCat(source_cluster, " ", target_cluster, " ", source_topic_id.ToString());
}

std::string PrintRepairHeader(const std::string& copy_id, const RepairPlace& place) {
  return absl::StrCat(copy_id, " ", place.next.source.value, " ", place.next.target.value, " ", place.last_epoch.value);
}

bool IsRepairTombstone(const Record& record) { return RepairHeaderOf(record).has_value(); }

std::optional<RepairPlace> ParseRepairHeader(const Record& record, const std::string& copy_id) {
  absl::string_view text = RepairHeaderOf(record).value_or("");
  if (!absl::ConsumePrefix(&text, copy_id) || !absl::ConsumePrefix(&text, " ")) return std::nullopt;
  const std::vector<absl::string_view> words = absl::StrSplit(text, ' ');
  RepairPlace place;
  if (words.size() < 3 || !absl::SimpleAtoi(words[0], &place.next.source.value) ||
      !absl::SimpleAtoi(words[1], &place.next.target.value) || !absl::SimpleAtoi(words[2], &place.last_epoch.value))
    return std::nullopt;
  // A lower offset: the target has lost records, or has another topic of that name by now.
  if (record.offset < place.next.target) return std::nullopt;
  return place;
}

MirrorPosition JumpAfterRepair(Offset source_next, LeaderEpoch last_epoch, Offset target_end,
                               const ProducerStamp& producer) {
  return {.source_next = source_next,
          .last_epoch = last_epoch,
          .target_end = target_end,
          .producer = producer,
          .is_jump = true,
          .breaks_pairs = true};
}

asio::awaitable<absl::StatusOr<std::optional<MirrorPosition>>> FindRepairedPosition(
    PartitionReader& source, TopicPartition from, PartitionReader& target, TopicPartition to, std::string copy_id,
    ProducerStamp noted) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset end, co_await target.ReplicatedEndOf(to));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await target.StartOf(to));
  if (start >= end) co_return std::nullopt;
  CommittedBatches batches(target, std::move(to), end + -1, /*first_bytes=*/1);
  SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const last, co_await batches.Next());
  if (last == nullptr || last->view.next_offset() != end) co_return std::nullopt;
  std::optional<RepairPlace> place;
  SLIP_CO_RETURN_IF_ERROR(
      batches.VisitRecords([&](const Record& record) { place = ParseRepairHeader(record, copy_id); }));
  if (!place) co_return std::nullopt;
  MirrorPosition position = JumpAfterRepair(place->next.source, place->last_epoch, end, ProducerAfter(last->view));
  // A later repair may have tombstones on their way, in an epoch below that of its checkpoint.
  if (noted.producer_id == position.producer.producer_id)
    position.producer.producer_epoch = std::max(position.producer.producer_epoch, noted.producer_epoch);
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_start, co_await source.StartOf(from));
  SLIP_CO_ASSIGN_OR_RETURN(const Offset source_end, co_await source.EndOf(from, position.source_next));
  if (position.source_next < source_start || position.source_next > source_end) co_return std::nullopt;
  co_return position;
}

}  // namespace slipstream
