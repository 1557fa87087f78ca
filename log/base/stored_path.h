// A path that is stored for long and rarely used, as text only. std::filesystem::path also stores its parts, some 50
// bytes each, which adds up over many thousand logs.
#pragma once

#include <absl/strings/str_cat.h>
#include <absl/strings/string_view.h>

#include <filesystem>
#include <string>

namespace slipstream {

class StoredPath {
 public:
  explicit StoredPath(const std::filesystem::path& path) : text_(path.native()) {}

  operator std::filesystem::path() const { return text_; }
  std::filesystem::path operator/(absl::string_view name) const { return absl::StrCat(text_, "/", name); }
  const std::string& native() const { return text_; }

 private:
  std::string text_;
};

}  // namespace slipstream
