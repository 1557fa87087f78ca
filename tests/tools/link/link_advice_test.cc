#include "tools/link/link_advice.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(LinkAdvice, IsLeftOutWhateverTheReasonContains) {
  const absl::Status reason = WithTrouble(absl::DataLossError("cannot read /a;b"), TroubleKind::kDiverged);
  const absl::Status advised = WithAdvice(reason, "delete the topic");
  EXPECT_EQ(advised.message(), "cannot read /a;b; delete the topic");
  EXPECT_EQ(advised.code(), reason.code());
  EXPECT_EQ(TroubleOf(advised), TroubleKind::kDiverged);
  EXPECT_EQ(WithoutAdvice(advised), "cannot read /a;b");
  EXPECT_EQ(WithoutAdvice(reason), "cannot read /a;b");
}

}  // namespace
}  // namespace slipstream
