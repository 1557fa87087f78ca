// Records that are fetched after one restore point, and that the source deletes before the next, are stored but belong
// to no restore point. These functions make a restore point in between that has them. Pure.
#pragma once

#include "tools/backup/write/source_partition.h"

namespace slipstream {

// Returns true if the partition has stored records beyond its mark in the restore point.
bool HasUnmarkedRecords(const SourcePartition& partition, const RestorePoint& restore_point);

// Lets the restore point have all stored records of a partition whose topic is deleted. It keeps a mark that has more:
// the partition may be copied again just now.
void AddLastMark(const SourcePartition& partition, RestorePoint& restore_point);

// Lets the partition start in `next` where it did in `before`, if `next` starts after the end of `before`, and all
// records in between are stored. Returns true if it did.
bool KeepEarlierStart(const SourcePartition& partition, const RestorePoint& before, RestorePoint& next);

// Sets the counts of the summary from the marks.
void CountPartitions(RestorePoint& restore_point);

}  // namespace slipstream
