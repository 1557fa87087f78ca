#include "tools/mirror/settings/mirror_maker_file.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "session/security/security_config.h"
#include "settings/config_providers.h"
#include "settings/printable.h"

namespace slipstream {

MirrorMakerFile::MirrorMakerFile(absl::string_view path, std::vector<PropertyLine> lines) : path_(path) {
  const ConfigProviders providers(lines);
  for (PropertyLine& line : lines) {
    absl::StatusOr<std::string> value = providers.Replace(line.value);
    const absl::Status read = value.status();
    Entry entry{
        .value = read.ok() ? *std::move(value) : line.value, .written = line.value, .line = line.line, .read = read};
    if (!IsSecretSetting(line.key)) entry.misplaced = ReplaceMisplacedSecret(line.key, entry.written, entry.value);
    settings_[line.key] = std::move(entry);
  }
}

bool MirrorMakerFile::HasKeysAfter(const std::string& prefix) const {
  const auto next = settings_.lower_bound(prefix);
  return next != settings_.end() && next->first.starts_with(prefix);
}

bool MirrorMakerFile::RefersTo(const std::string& variable) const {
  const std::string end = absl::StrCat(":", variable, "}");
  return std::ranges::any_of(settings_,
                             [&end](const auto& each) { return absl::StrContains(each.second.written, end); });
}

std::string MirrorMakerFile::Take(const std::string& key) {
  const auto found = settings_.find(key);
  if (found == settings_.end()) return "";
  used_.insert(key);
  return found->second.value;
}

SettingInUse MirrorMakerFile::Find(const std::string& name, const std::vector<std::string>& keys,
                                   absl::string_view by_default) {
  SettingInUse setting{.name = name, .value = std::string(by_default), .origin = "default"};
  for (auto key = keys.rbegin(); key != keys.rend(); ++key) {
    if (!Has(*key)) continue;
    const Entry& found = settings_.at(*key);
    setting.value = Take(*key);
    setting.origin = absl::StrCat(path_, ":", found.line, *key == name ? "" : absl::StrCat(", ", *key));
    setting.warning = found.misplaced.empty()
                          ? ""
                          : absl::StrCat(setting.origin, ": ", name, " = '", found.written, "' ", found.misplaced);
    references_.erase(name);
    if (FindReference(found.written)) references_[name] = found.written;
  }
  return setting;
}

SettingInUse MirrorMakerFile::Show(SettingInUse setting) const {
  if (const auto reference = references_.find(setting.name); reference != references_.end())
    setting.value = reference->second;
  return setting;
}

std::string MirrorMakerFile::Explain(const std::string& name, absl::string_view error) const {
  const auto reference = references_.find(name);
  return reference == references_.end() ? std::string(error) : HideQuoted(error, reference->second);
}

absl::Status MirrorMakerFile::CheckReferences() const {
  for (const auto& [key, setting] : settings_)
    if (used_.contains(key) && !setting.read.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(path_, " line ", setting.line, ": ", key, " ", setting.read.message()));
  return absl::OkStatus();
}

std::vector<PropertyLine> MirrorMakerFile::Unused() const {
  std::vector<PropertyLine> unused;
  for (const auto& [key, setting] : settings_)
    if (!used_.contains(key)) unused.push_back({key, setting.value, setting.line});
  return unused;
}

std::string MirrorMakerFile::PlaceOf(const PropertyLine& setting) const {
  return absl::StrCat(path_, " line ", setting.line);
}

}  // namespace slipstream
