#include "log/base/nearest.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

const std::vector<std::string> kKnown = {"follow", "verify", "dump", "--bootstrap-server"};

TEST(NearestWord, FindsTheOneWithTheFewestEdits) {
  const std::pair<const char*, const char*> cases[] = {{"folow", "follow"},
                                                       {"dmup", "dump"},
                                                       {"verify", "verify"},
                                                       {"VERIFY", "verify"},
                                                       {"--bootstrap-servers", "--bootstrap-server"},
                                                       {"--bootstrp_sever", "--bootstrap-server"},
                                                       {"--bootstrap", "--bootstrap-server"},
                                                       {"veri", "verify"}};
  for (const auto& [word, nearest] : cases) EXPECT_EQ(NearestWord(word, kKnown), nearest) << word;
}

TEST(NearestWord, IsEmptyWhenNothingIsClose) {
  for (const char* word : {"zzzzzz", "", "dxxp", "ver", "x", "following-up"})
    EXPECT_EQ(NearestWord(word, kKnown), "") << word;
  EXPECT_EQ(NearestWord("dump", {}), "");
  EXPECT_EQ(NearestWord("bootstrap", {"bootstrap.servers", "bootstrap.timeout.ms"}), "") << "which of both?";
  EXPECT_EQ(NearestWord("fetch.max.bytes", {"retention.bytes"}), "") << "another setting, and one that deletes";
}

}  // namespace
}  // namespace slipstream
