// Decides where the copy of a partition continues, and asks the user where a guess could lose or duplicate records.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "mirror/position/failback.h"
#include "mirror/position/position_notes.h"
#include "mirror/topics/copy_evidence.h"

namespace slipstream {

// What earlier events and searches have shown about a partition.
struct SearchedPartition {
  MirroredPartition& partition;
  uint64_t searches = 0;  // so far; only the last one counts
  int running_searches = 0;
  CopyEvidence evidence = CopyEvidence::kUnknown;  // about the topic with the partition's target_topic_id
  bool is_only_looked_at = false;                  // for the evidence: another mirror copies it
  // As in LostPosition, until a search has ended.
  OpenQuestion question = OpenQuestion::kNone;
  Offset lost_from;
  bool must_compare = false;
  int64_t deleted_copy_of = -1;  // the producer of a copy whose topic was deleted at the target; -1: none was
};

struct PositionSearch {
  SearchedPartition* of;
  uint64_t number;
  bool is_newest() const { return number == of->searches; }
};

// Used on one thread; calls may overlap.
class PositionDecider {
 public:
  // All outlive this.
  PositionDecider(asio::io_context& io, const MirrorConfig& config, const MirrorClusters& clusters,
                  PositionNotes& notes, const MirrorNotices& notice);

  // Loads the partition's note, and compares its topic ids. Call it when a search begins.
  void CheckNote(SearchedPartition& searched);
  // Decides for most partitions, with two requests to each leader and no record. nullopt: that one needs Decide.
  asio::awaitable<std::vector<std::optional<MirrorPosition>>> DecideByEnds(std::vector<PositionSearch> searches);
  asio::awaitable<absl::StatusOr<MirrorPosition>> Decide(PositionSearch search);
  std::string DescribeQuestionOf(const MirroredPartition& partition, const MirrorPosition& position) const;

  // From now on --start-at holds only for the topics that it names.
  void EndFirstStart() { is_first_start_ = false; }
  void Close();

 private:
  // Sets the position's question if the source's record before it is not the copy's last one.
  asio::awaitable<absl::Status> CompareLastRecords(const MirroredPartition& partition, PositionNote note,
                                                   MirrorPosition& position);
  // Returns where the user wants a new copy to begin; nullptr: where the source begins.
  const StartAt* StartOfNewCopy(const MirroredPartition& partition) const;
  bool CannotTellWhereToBegin(const MirroredPartition& partition) const;
  // Returns what the user has answered to the position's question; nullptr: nothing, or it was meant for another one.
  const StartAt* AnswerTo(const MirroredPartition& partition, const MirrorPosition& position) const;
  // Changes the position to what the user has said about a new copy, or has answered to a question.
  asio::awaitable<absl::Status> UseAnswer(const MirroredPartition& partition, MirrorPosition& position);
  asio::awaitable<absl::Status> StartWhereAsked(const MirroredPartition& partition, StartAt start,
                                                MirrorPosition& position);

  asio::io_context& io_;
  const MirrorConfig& config_;
  const MirrorClusters& clusters_;
  PositionNotes& notes_;
  const MirrorNotices& notice_;
  MirrorReaders readers_;
  Failback failback_;
  bool is_first_start_ = true;  // no mirror between these clusters has noted anything before
  bool has_reported_unproved_ = false;
};

}  // namespace slipstream
