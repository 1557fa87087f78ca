#include "mirror/groups/target_place.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(UnbrokenFrom, TrustsNoPairFromBeforeAJump) {
  PositionNote note;
  note.next = {Offset{40}, Offset{0}};
  EXPECT_EQ(UnbrokenFrom(note), std::nullopt) << "it has no producer";
  note.producer = {7, 0, 0};
  note.Advance({Offset{190}, Offset{100}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(note), Offset{0});
  // The pairs on both sides of the jump have this offset of the target.
  note.Jump({Offset{500}, Offset{100}}, LeaderEpoch{0}, ProducerForJump(note.producer, {}));
  EXPECT_EQ(UnbrokenFrom(note), Offset{101});
  note.Advance({Offset{800}, Offset{300}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(note), Offset{101});
}

TEST(UnbrokenFrom, SeesAJumpBeforeTheFirstRecord) {
  PositionNote note;
  note.next = {Offset{0}, Offset{0}};
  note.producer = {7, 0, 0};
  note.Jump({Offset{500}, Offset{0}}, LeaderEpoch{0}, ProducerForJump(note.producer, {}));
  note.Advance({Offset{800}, Offset{200}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(note), Offset{1});
}

}  // namespace
}  // namespace slipstream
