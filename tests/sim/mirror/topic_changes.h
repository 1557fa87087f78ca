// Creates, grows and changes topics at the source, and finds the changes that the target still lacks.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/mirror/world.h"

namespace slipstream::mirror_sim {

class TopicChanges {
 public:
  // Gives both clusters their defaults, and the source its first topic. `world` outlives this.
  TopicChanges(World& world, bool are_compacted);

  // Makes one change, but leaves the last topic and the last partition of each topic for ChangeAll.
  void ChangeOne();
  // Gives the source all topics and partitions, other settings, and a longer retention than ever.
  void ChangeAll();
  void ShortenRetention();  // of all topics

  // These describe the first difference; "": there is none.
  // Until ChangeAll a copy may keep records for longer: a mirror takes back only a retention that it has noted, and a
  // fault may have come between the change and its note.
  std::string FindMissing() const;
  std::string FindUnnotedRetention() const;

 private:
  void Create(const std::string& topic, int32_t partitions);
  void Grow(const std::string& topic, int32_t partitions);
  void Set(const std::string& topic, const std::string& name, int64_t value);  // 0: back to the default

  World& world_;
  const bool are_compacted_;
  bool may_keep_longer_ = true;
};

}  // namespace slipstream::mirror_sim
