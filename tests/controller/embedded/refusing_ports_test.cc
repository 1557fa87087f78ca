// What the controller does with a member whose port refuses connections.
#include <gtest/gtest.h>

#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

class RefusingPortsTest : public ::testing::Test, public ModelMembers {
 protected:
  RefusingPortsTest() {
    EXPECT_TRUE(cluster->CreateTopic({.name = "orders", .replicas = {{kFirst, BrokerId{2}, BrokerId{3}}}}).error.ok());
    Settle();
  }

  BrokerId leader() const { return cluster->image().partitions.at({"orders", 0}).leadership.leader; }
  bool IsFirstAlive() const { return cluster->image().brokers.at(kFirst).is_alive; }
  void Refuse(bool was_open) {
    members.at(kFirst.value).is_connected = false;
    cluster->OnPortRefuses(kFirst, was_open);
    Settle();
  }

  static constexpr BrokerId kFirst{1};
};

TEST_F(RefusingPortsTest, Cm13_APortThatClosesEndsTheSession) {
  Refuse(true);
  EXPECT_FALSE(IsFirstAlive());
  EXPECT_EQ(leader(), BrokerId{2});
}

TEST_F(RefusingPortsTest, Cm13_APortThatWasNeverOpenProvesNothing) {
  Refuse(false);
  EXPECT_TRUE(IsFirstAlive());
  EXPECT_EQ(leader(), kFirst);
}

TEST_F(RefusingPortsTest, Cm13_ANewControllerStopsWaitingForSuchAMember) {
  members.at(kFirst.value).is_connected = false;
  Load();
  Pass(3 * kSession / 10);
  ASSERT_EQ(leader(), kFirst);
  Refuse(false);
  EXPECT_EQ(leader(), BrokerId{2});
}

TEST_F(RefusingPortsTest, Cm13_APortCountsOnceForEachProcess) {
  Refuse(true);
  members.at(kFirst.value).is_connected = true;
  Pass(kSession);
  ASSERT_TRUE(IsFirstAlive());
  Refuse(true);
  EXPECT_TRUE(IsFirstAlive());

  Pass(2 * kSession);
  Start(kFirst.value);
  Pass();
  ASSERT_TRUE(IsFirstAlive());
  Refuse(true);
  EXPECT_FALSE(IsFirstAlive());
}

}  // namespace
}  // namespace slipstream::embedded
