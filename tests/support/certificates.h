// The certificates of tests/support/make_certificates, in a directory of the test's own.
#pragma once

#include <cstdlib>
#include <string>

#include "log/base/check.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test_data.h"

namespace slipstream {

class Certificates {
 public:
  Certificates() {
    const std::string command = TestData() + "/support/make_certificates " + dir_.path().native();
    SLIP_CHECK_EQ(std::system(command.c_str()), 0);  // NOLINT(concurrency-mt-unsafe): no other thread runs here
  }
  std::string operator/(const std::string& name) const { return (dir_.path() / name).native(); }
  const std::filesystem::path& path() const { return dir_.path(); }

 private:
  TempDir dir_;
};

}  // namespace slipstream
