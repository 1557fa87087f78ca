#include "tools/backup/format/range_text.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(RangeTextTest, AListBecomesItsIndex) {
  const EntryText text = TakeRangeLists(
      R"([{"ranges":[["a-0",1,2,3,4,5,6]]},{"ranges":[["a-1",1,0,1,0,9,0],["a-b-2",7,0,1,9,9,4294967295]]}])",
      EntryDetail::kAll);
  EXPECT_EQ(text.json, R"([{"ranges":0},{"ranges":1}])");
  EXPECT_EQ(text.lists.at(1).at(1).partition, (TopicPartition{"a-b", 2}));
  EXPECT_EQ(text.lists.at(1).at(1).crc, 4294967295u);
}

TEST(RangeTextTest, OtherFormsStayForTheGeneralParser) {
  for (const char* json :
       {R"({"ranges":[]})", R"({"ranges": [["a-0",1,2,3,4,5,6]]})", R"({"ranges":[["a-0",1,2,3,4,5,6,7]]})",
        R"({"ranges":[["../a-0",1,2,3,4,5,6]]})", R"({"ranges":[["a-0",1,2,3,-4,5,6]]})", R"({"ranges":[["a-0)",
        R"({"topics":{"ranges":{"partitions":1}}})", R"({"text":"\"ranges\":[[\"a-0\",1,2,3,4,5,6]]"})"})
    EXPECT_EQ(TakeRangeLists(json, EntryDetail::kAll).json, json);
}

}  // namespace
}  // namespace slipstream
