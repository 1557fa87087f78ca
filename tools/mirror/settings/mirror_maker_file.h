// A configuration file of MirrorMaker 2 as text: its settings, where they are, and which of them were used.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "settings/java_properties.h"
#include "settings/properties.h"

namespace slipstream {

class MirrorMakerFile {
 public:
  // Replaces references such as "${file:PATH:KEY}" in all values. One that cannot be replaced is an error only if its
  // setting is used.
  MirrorMakerFile(absl::string_view path, std::vector<PropertyLine> lines);

  bool Has(const std::string& key) const { return settings_.contains(key); }
  bool HasKeysAfter(const std::string& prefix) const;
  bool RefersTo(const std::string& variable) const;  // as in "${env:NAME}"
  // Returns a value, which then counts as used. "": the file does not have the key.
  std::string Take(const std::string& key);
  // Does the same for the setting `name`, which may be written under any of `keys`; earlier ones win.
  SettingInUse Find(const std::string& name, const std::vector<std::string>& keys, absl::string_view by_default);

  // Returns a setting of Find as `slipstream config` shows it: a value from elsewhere as the reference to it.
  SettingInUse Show(SettingInUse setting) const;
  // Returns the text of an error about a setting of Find, which may quote its value.
  std::string Explain(const std::string& name, absl::string_view error) const;

  // kInvalidArgument: a used value refers to something that cannot be read.
  absl::Status CheckReferences() const;
  std::vector<PropertyLine> Unused() const;                // sorted by key
  std::string PlaceOf(const PropertyLine& setting) const;  // "mm2.properties line 3"
  const std::string& path() const { return path_; }

 private:
  struct Entry {
    std::string value, written;  // they differ if it has a reference
    int line = 0;
    absl::Status read;           // or why a reference cannot be replaced; `value` is then as written
    std::string misplaced = {};  // see ReplaceMisplacedSecret
  };

  std::string path_;
  std::map<std::string, Entry> settings_;
  std::set<std::string> used_;
  std::map<std::string, std::string> references_;  // by the name that Find got: the value as written
};

}  // namespace slipstream
