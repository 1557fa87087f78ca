// Records that are fetched after one moment, and that the source deletes before the next, are stored but belong to no
// moment. These functions make a moment in between that has them. Pure.
#pragma once

#include "backup/write/source_partition.h"

namespace slipstream {

// Returns true if the partition has stored records beyond its mark in the moment.
bool HasUnmarkedRecords(const SourcePartition& partition, const Moment& moment);

// Lets the moment have all stored records of a partition whose topic is deleted. It keeps a mark that has more: the
// partition may be copied again just now.
void AddLastMark(const SourcePartition& partition, Moment& moment);

// Lets the partition start in `next` where it did in `before`, if `next` starts after the end of `before`, and all
// records in between are stored. Returns true if it did.
bool KeepEarlierStart(const SourcePartition& partition, const Moment& before, Moment& next);

// Sets the counts of the summary from the marks.
void CountPartitions(Moment& moment);

}  // namespace slipstream
