#include "tools/kraft/requests/client_requests.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

// Expected values: Java's String.hashCode, made positive, modulo the number of partitions.
TEST(CoordinatorPartition, IsTheOneThatKafkaChooses) {
  EXPECT_EQ(CoordinatorPartition("", 50), 0);
  EXPECT_EQ(CoordinatorPartition("a", 50), 47);
  EXPECT_EQ(CoordinatorPartition("writer", 50), 7);
  EXPECT_EQ(CoordinatorPartition("größe", 50), 7);
  EXPECT_EQ(CoordinatorPartition("a\xF0\x9F\x98\x80", 50), 16);  // two UTF-16 units
  EXPECT_EQ(CoordinatorPartition("polygenelubricants", 50), 0) << "its hash has no positive counterpart";
}

}  // namespace
}  // namespace slipstream
