#include "settings/paths.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(Paths, ATildeIsTheHomeDirectory) {
  const char* const set = std::getenv("HOME");  // NOLINT(concurrency-mt-unsafe): no other thread runs here
  const std::string home = set == nullptr ? "~" : set;
  EXPECT_EQ(ExpandHome("~"), home);
  EXPECT_EQ(ExpandHome("~/copy"), home + "/copy");
  for (const char* plain : {"/a/~/b", "~copy", "./~", ""}) EXPECT_EQ(ExpandHome(plain), plain);
}

TEST(Paths, CommasSeparateThem) {
  const TempDir dir;
  const std::string a = dir.path() / "a", b = dir.path() / "b";
  EXPECT_THAT(SplitPaths(SystemFileIo(), a + ", " + b + ","), ElementsAre(a, b));
  EXPECT_THAT(SplitPaths(SystemFileIo(), a), ElementsAre(a));
  std::filesystem::create_directory(a + ",old");
  EXPECT_THAT(SplitPaths(SystemFileIo(), a + ",old"), ElementsAre(a + ",old"));
}

std::string MistakeIn(const std::vector<std::string>& paths) {
  return std::string(CheckLogDirs(SystemFileIo(), paths).message());
}

TEST(Paths, NewLogDirsDoNotGetNamesThatOnlyAMistakeGives) {
  const std::pair<const char*, const char*> cases[] = {
      {"\"/copy\"", "quotes"},     {"'/copy", "quotes"},      {"~root/copy", "'~/'"},      {"$HOME/copy", "variables"},
      {"/x/${NAME}", "variables"}, {"C:\\copy", "backslash"}, {"/copy # ours", "comment"}, {"file:/copy", "URL"},
      {"s3://copy", "URL"},        {"/x/a:/x/b", "commas"},   {"/x/a;/x/b", "commas"},     {"/x/a /x/b", "commas"},
      {"/x/f\xFCr", "UTF-8"}};
  for (const auto& [path, words] : cases) EXPECT_THAT(MistakeIn({path}), HasSubstr(words)) << path;
  for (const char* path : {"/x/a b", "copy", "../copy", "/x/a:b", "/x/\xC3\xBC", "/x/bob's", "/x/a#b", "/x/a~"})
    EXPECT_EQ(MistakeIn({path}), "") << path;
  const TempDir dir;
  std::filesystem::create_directory(dir.path() / "$x");
  EXPECT_EQ(MistakeIn({dir.path() / "$x"}), "") << "what is there is meant";
}

TEST(Paths, LogDirsLieSideBySide) {
  const TempDir dir;
  const std::string a = dir.path() / "a", b = dir.path() / "b";
  EXPECT_EQ(MistakeIn({a, b, a + "b"}), "");
  EXPECT_THAT(MistakeIn({a, b, a + "/"}), HasSubstr("a/' is named twice"));
  EXPECT_THAT(MistakeIn({a, b + "/../a"}), HasSubstr("named twice"));
  EXPECT_THAT(MistakeIn({a + "/c", a}), HasSubstr("are nested"));
  EXPECT_THAT(MistakeIn({a, a + "/c"}), HasSubstr("are nested"));
}

}  // namespace
}  // namespace slipstream
