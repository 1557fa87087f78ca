#include "tools/cli/help_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>

#include <string>
#include <vector>

namespace slipstream {
namespace {

// CLI11 2.4 writes "--mode TEXT [produce]", and 2.5 changes the headings too.
TEST(HelpTextTest, SaysTheSameWithEveryVersionOfCli11) {
  CLI::App app("Copies topics.", "program");
  app.formatter_fn(HelpText);
  app.require_subcommand(1);
  CLI::App* const copy = app.add_subcommand("copy", "copy topics");
  std::string file;
  std::string mode = "produce";
  std::vector<std::string> topics;
  int epochs = 3;
  bool everything = false;
  copy->add_option("FILE", file, "what to copy")->required();
  copy->add_option("--mode", mode, "how to write")->capture_default_str();
  CLI::Option* const topic = copy->add_option("--topic", topics, "names")->required();
  copy->add_option("-e,--epochs", epochs, "number of epochs")->capture_default_str()->check(CLI::Range(1, 500));
  copy->add_flag("--all", everything, "also internal topics")->needs(topic);
  copy->footer("Example:\n  program copy x");

  EXPECT_EQ(app.help("", CLI::AppFormatMode::All),
            "Copies topics.\n"
            "Usage: program [OPTIONS] SUBCOMMAND\n"
            "\n"
            "Options:\n"
            "  -h,--help                   Print this help message and exit\n"
            "\n"
            "Subcommands:\n"
            "  copy                        copy topics\n"
            "\n");
  EXPECT_EQ(copy->help("program", CLI::AppFormatMode::All),
            "copy topics\n"
            "Usage: program copy [OPTIONS] FILE\n"
            "\n"
            "Positionals:\n"
            "  FILE TEXT REQUIRED          what to copy\n"
            "\n"
            "Options:\n"
            "  -h,--help                   Print this help message and exit\n"
            "  --mode TEXT=produce         how to write\n"
            "  --topic TEXT ... REQUIRED   names\n"
            "  -e,--epochs INT:INT in [1 - 500]=3\n"
            "                              number of epochs\n"
            "  --all Needs: --topic        also internal topics\n"
            "\n"
            "Example:\n"
            "  program copy x\n");
}

}  // namespace
}  // namespace slipstream
