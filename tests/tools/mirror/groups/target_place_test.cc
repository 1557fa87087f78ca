#include "tools/mirror/groups/target_place.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(UnbrokenFrom, TrustsNoPairFromBeforeAJump) {
  MirrorCheckpoint checkpoint;
  checkpoint.next = {Offset{40}, Offset{0}};
  EXPECT_EQ(UnbrokenFrom(checkpoint), std::nullopt) << "it has no producer";
  checkpoint.producer = {7, 0, 0};
  checkpoint.Advance({Offset{190}, Offset{100}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(checkpoint), Offset{0});
  // The pairs on both sides of the jump have this offset of the target.
  checkpoint.Jump({Offset{500}, Offset{100}}, LeaderEpoch{0}, ProducerForJump(checkpoint.producer, {}));
  EXPECT_EQ(UnbrokenFrom(checkpoint), Offset{101});
  checkpoint.Advance({Offset{800}, Offset{300}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(checkpoint), Offset{101});
}

TEST(UnbrokenFrom, SeesAJumpBeforeTheFirstRecord) {
  MirrorCheckpoint checkpoint;
  checkpoint.next = {Offset{0}, Offset{0}};
  checkpoint.producer = {7, 0, 0};
  checkpoint.Jump({Offset{500}, Offset{0}}, LeaderEpoch{0}, ProducerForJump(checkpoint.producer, {}));
  checkpoint.Advance({Offset{800}, Offset{200}}, LeaderEpoch{0});
  EXPECT_EQ(UnbrokenFrom(checkpoint), Offset{1});
}

}  // namespace
}  // namespace slipstream
