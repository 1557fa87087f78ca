// Decides what `verify` fetches before it is compared. Pure: no network and no clock.
//
// Partitions are compared one after the other, and fetched in the same order. Small ones share a request. A large one
// is divided into stretches of offsets, so that several connections can carry it. The size of a stretch is an estimate:
// a response that ends early leaves a gap for a later request, and one that ends late overlaps the next stretch.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "log/base/offset.h"
#include "session/leader_endpoint.h"

namespace slipstream {

// What one response has of one partition.
struct FetchedStretch {
  std::shared_ptr<const FetchExchange> exchange;
  const PartitionData* data = nullptr;  // in `exchange`
  Offset from;                          // the fetch offset
  Offset next;                          // after the last whole batch
};

struct PlannedFetch {
  struct Part {
    size_t partition = 0;
    Offset from;
    int32_t bytes_max = 0;
  };
  BrokerId leader;
  std::vector<Part> parts;  // in the order of the partitions, each at most once
  int32_t bytes_max = 0;
};

// Partitions are numbered in the order in which they are compared.
class FetchPlan {
 public:
  struct Limits {
    std::map<BrokerId, size_t> free_connections;  // a broker that is missing has one
    int32_t response_bytes = 0;
    int64_t free_bytes = 0;        // of the memory for responses
    size_t present_stretches = 0;  // that the present partition may have even without free memory
  };
  struct Sizes {
    double offset_bytes = 100;  // per offset
    double batch_bytes = 0;     // per batch
  };

  // Adds a partition, or updates it and resumes it.
  void SetRange(size_t partition, BrokerId leader, Offset start, Offset end);
  // Makes it the present partition, and forgets earlier ones.
  void Begin(size_t partition);
  // Forgets what the present partition has below `offset`.
  void MoveTo(Offset offset);
  // Returns the fetched stretch that holds the offset of MoveTo; nullptr: there is none.
  const FetchedStretch* Find() const;
  // Returns true if that stretch is being fetched, or will be planned.
  bool IsComing() const;

  // Returns the requests to send now. The caller must call Add, Retract or Suspend for each of their parts.
  std::vector<PlannedFetch> Plan(Limits limits);
  // REQUIRES: fetched.next > fetched.from.
  void Add(size_t partition, FetchedStretch fetched, Sizes sizes);
  // Plans the part again: it has not arrived.
  void Retract(const PlannedFetch::Part& part);
  // Retracts the part, and plans nothing for its partition until SetRange or Resume.
  void Suspend(const PlannedFetch::Part& part);
  void Resume(size_t partition, BrokerId leader);

  const Sizes& last_sizes() const { return last_sizes_; }

 private:
  struct Stretch {
    Offset until;  // an estimate while it is being fetched
    std::optional<FetchedStretch> fetched;
  };
  struct Partition {
    BrokerId leader;
    Offset position, end;
    std::map<Offset, Stretch> stretches;  // by fetch offset
    std::optional<Sizes> sizes;
    bool is_suspended = false;
    bool is_read = false;  // MoveTo was called
  };
  struct Gap {
    Offset from, until;
  };
  class Planner;

  static std::optional<Gap> FirstGap(const Partition& partition);
  const Partition* present() const;

  std::map<size_t, Partition> partitions_;
  size_t present_ = 0;
  Sizes last_sizes_;  // the estimate for partitions without a response
  // The last comparison did not begin at the partition's start, so the next ones probably do not either.
  bool skips_starts_ = false;
};

}  // namespace slipstream
