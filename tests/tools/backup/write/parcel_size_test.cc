#include "tools/backup/write/parcel_size.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

constexpr size_t kTestSpool = 96 << 20, kLargeTestParcel = 16 << 20, kSmallTestParcel = 4 << 20;

void StoreParcels(ParcelSize& size, int count, int took_ms, size_t sent_bytes) {
  for (int i = 0; i < count; ++i) size.OnStored(size.bytes(), std::chrono::milliseconds(took_ms), sent_bytes);
}

TEST(ParcelSizeTest, ParcelsAreSmallOnlyWhileTheStoreIsTheLimit) {
  ParcelSize size(kTestSpool);
  StoreParcels(size, 100, 200, kTestSpool);
  EXPECT_EQ(size.bytes(), kLargeTestParcel);
  size.OnSlowStore();
  StoreParcels(size, 96, 80, kTestSpool);
  EXPECT_EQ(size.bytes(), kSmallTestParcel);
  StoreParcels(size, 24, 80, 2 * kSmallTestParcel);
  EXPECT_EQ(size.bytes(), kLargeTestParcel);
}

TEST(ParcelSizeTest, SmallParcelsThatBringNoRateAreTriedAgainLater) {
  ParcelSize size(kTestSpool);
  StoreParcels(size, 1, 200, kTestSpool);
  size.OnSlowStore();
  StoreParcels(size, 24, 190, kTestSpool);
  size.OnSlowStore();
  EXPECT_EQ(size.bytes(), kLargeTestParcel);
  StoreParcels(size, 1000, 200, kTestSpool);
  size.OnSlowStore();
  EXPECT_EQ(size.bytes(), kSmallTestParcel);
}

TEST(ParcelSizeTest, ParcelsOfBothSizesThatWereSentTogetherAreNotCompared) {
  ParcelSize size(kTestSpool);
  StoreParcels(size, 1, 200, kTestSpool);
  size.OnSlowStore();
  for (int i = 0; i < 5; ++i) {
    StoreParcels(size, 4, 80, kTestSpool);
    size.OnStored(kLargeTestParcel, std::chrono::milliseconds(400), kTestSpool);
  }
  StoreParcels(size, 24, 190, kTestSpool);
  EXPECT_EQ(size.bytes(), kLargeTestParcel);
}

TEST(ParcelSizeTest, ParcelsThatAreQuickerBecauseFewerBytesAreSentBringNoRate) {
  ParcelSize size(kTestSpool);
  StoreParcels(size, 1, 200, kTestSpool);
  size.OnSlowStore();
  StoreParcels(size, 24, 100, kTestSpool / 2);
  EXPECT_EQ(size.bytes(), kLargeTestParcel);
}

TEST(ParcelSizeTest, ALargeSpoolKeepsItsLargeParcels) {
  ParcelSize size(size_t{2} << 30);
  size.OnSlowStore();
  EXPECT_EQ(size.bytes(), size_t{64} << 20);
}

}  // namespace
}  // namespace slipstream
