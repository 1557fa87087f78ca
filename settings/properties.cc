#include "settings/properties.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "log/io/file_io.h"
#include "log/nearest.h"
#include "log/status.h"
#include "settings/config_providers.h"
#include "settings/java_properties.h"
#include "settings/kafka_settings.h"
#include "settings/units.h"
#include "throttle/byte_rate_limit.h"

namespace slipstream {
namespace {

constexpr uint64_t kConfigFileBytesMax = 1 << 20;
constexpr char kNone[] = "none";  // no limit; the field then has the largest number

template <typename T>
absl::Status SetWholeNumber(absl::string_view value, absl::string_view example, T& field) {
  T number = 0;
  if (!absl::SimpleAtoi(value, &number))
    return absl::InvalidArgumentError(
        absl::StrCat("is not a whole number up to ", std::numeric_limits<T>::max(), ", such as ", example));
  field = number;
  return absl::OkStatus();
}

bool IsNone(absl::string_view value) { return absl::EqualsIgnoreCase(value, kNone); }

// Returns true for settings that are never suggested: a wrong guess could delete copied records.
bool DeletesRecords(absl::string_view name) {
  for (const char* word : {"retention", "delete", "cleanup", "gap.policy", "compaction"})
    if (absl::StrContains(name, word)) return true;
  return false;
}

// Returns true for how long records are kept.
bool IsRetentionTime(absl::string_view name) { return name == "retention.ms" || name == "keep.ms"; }

// Returns true for settings with which a lower value deletes records earlier.
bool LimitsWhatIsKept(absl::string_view name) {
  return IsRetentionTime(name) || name == "retention.bytes" || name == "delete.retention.ms" ||
         absl::EndsWith(name, ".compaction.lag.ms");
}

// The name of a duration ends in its unit, however the setting is read. nullptr: it is no duration.
DoubtFinder DoubtFinderOfTime(absl::string_view name) {
  if (IsRetentionTime(name)) return DoubtAboutRetention;
  return absl::EndsWith(name, ".ms") || absl::EndsWith(name, ".seconds") ? DoubtAboutDuration : nullptr;
}

// Returns false if an error such as "keep.ms = 1, must be 1000 to 9000" rules out the value, which is a default.
bool IsWithinBoundsOf(absl::string_view error, absl::string_view name, absl::string_view value) {
  const auto number_of = [name](absl::string_view text) -> absl::StatusOr<int64_t> {
    if (!absl::EndsWith(name, ".ms")) return ParseBytes(text);
    SLIP_ASSIGN_OR_RETURN(const std::chrono::milliseconds duration, ParseDuration(text));
    return duration.count();
  };
  const absl::StatusOr<int64_t> number = number_of(value);
  const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(error, ", must be ");
  const std::vector<absl::string_view> words = absl::StrSplit(parts.second, ' ');
  if (!number.ok() || words.size() < 3) return true;
  int64_t low = 0, high = 0;
  if (words[1] == "least" && absl::SimpleAtoi(words.back(), &low)) return *number >= low;
  if (words[1] != "to" || !absl::SimpleAtoi(words[0], &low) || !absl::SimpleAtoi(words[2], &high)) return true;
  return *number >= low && *number <= high;
}

// Turns the bounds in a setting's error, such as "1 to 3600000", into the form of its default: "1ms to 1h". A bound
// that no user reaches is left out.
std::string FormatBounds(absl::string_view bounds, const PropertyTable::Setter& set, const PropertyTable::Getter& get) {
  std::vector<std::string> words = absl::StrSplit(bounds, ' ');
  int64_t highest = 0;
  if (words.size() == 3 && words[1] == "to" && absl::SimpleAtoi(words[2], &highest) &&
      highest >= std::numeric_limits<int32_t>::max())
    words = {"at", "least", words[0]};
  for (std::string& word : words)
    if (int64_t number = 0; absl::SimpleAtoi(word, &number) && set(word).ok()) word = get();
  return absl::StrJoin(words, " ");
}

bool MayHoldSecret(absl::string_view key) {
  const std::string lower = absl::AsciiStrToLower(key);
  constexpr std::array<absl::string_view, 6> kWords = {"password",    "secret", "jaas",
                                                       "certificate", "store.", "ssl.key"};
  return std::ranges::any_of(kWords, [&](absl::string_view word) { return absl::StrContains(lower, word); });
}

bool ProtectsSomething(absl::string_view key) {
  constexpr std::array<absl::string_view, 5> kBeginnings = {"ssl.", "sasl.", "authorizer.", "advertised.",
                                                            "listener.name."};
  return std::ranges::any_of(kBeginnings, [&](absl::string_view begin) { return absl::StartsWith(key, begin); });
}

// Returns the error for a value that a setting does not take. It shows neither a secret nor what a reference stands
// for.
absl::Status RefuseValue(const WrittenSetting& setting, bool is_secret, absl::string_view why) {
  const std::string start = absl::StrCat(setting.place, ": ", setting.key);
  if (is_secret) return absl::InvalidArgumentError(absl::StrCat(start, " ", why));
  if (!absl::StartsWith(why, "'"))  // it does not quote the value or a part of it
    return absl::InvalidArgumentError(absl::StrCat(start, " = '", setting.value, "' ", why));
  return absl::InvalidArgumentError(
      absl::StrCat(start, ": ", FindReference(setting.value) ? HideQuoted(why, setting.value) : why));
}

// "copy.properties line 3" -> "copy.properties:3", which editors and terminals can open.
std::string AsOrigin(std::string place) {
  const std::string line = " line ";
  if (const size_t at = place.rfind(line); at != std::string::npos) place.replace(at, line.size(), ":");
  return place;
}

}  // namespace

void PropertyTable::Add(std::string name, std::string help, Setter set, Getter get, bool secret) {
  std::string by_default = get();
  const DoubtFinder find_doubt = DoubtFinderOfTime(name);
  properties_.push_back(
      {std::move(name), std::move(help), std::move(set), std::move(get), std::move(by_default), secret, find_doubt});
}

void PropertyTable::AddInt32(std::string name, std::string help, int32_t& field) {
  const auto set = [&field, example = absl::StrCat(field)](absl::string_view value) {
    return SetWholeNumber(value, example, field);
  };
  Add(std::move(name), std::move(help), set, [&field] { return absl::StrCat(field); });
}

void PropertyTable::AddInt64(std::string name, std::string help, int64_t& field) {
  const auto set = [&field](absl::string_view value) {
    if (!IsNone(value)) return SetWholeNumber(value, "10000 or none", field);
    field = std::numeric_limits<int64_t>::max();
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set,
      [&field] { return field == std::numeric_limits<int64_t>::max() ? kNone : absl::StrCat(field); });
}

void PropertyTable::AddBytes(std::string name, std::string help, int32_t& field) {
  const auto set = [&field](absl::string_view value) {
    SLIP_ASSIGN_OR_RETURN(const int64_t bytes, ParseBytes(value));
    if (bytes > std::numeric_limits<int32_t>::max() || bytes < std::numeric_limits<int32_t>::min())
      return absl::InvalidArgumentError(kTooManyBytes);
    field = static_cast<int32_t>(bytes);
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set, [&field] { return FormatBytes(field); });
  properties_.back().find_doubt = DoubtAboutBytes;
}

void PropertyTable::AddBytes(std::string name, std::string help, int64_t& field) {
  const auto set = [&field](absl::string_view value) {
    SLIP_ASSIGN_OR_RETURN(field, ParseBytes(value));
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set, [&field] { return FormatBytes(field); });
  properties_.back().find_doubt = DoubtAboutBytes;
}

void PropertyTable::AddByteRate(std::string name, std::string help, int64_t& field) {
  const auto set = [&field](absl::string_view value) {
    SLIP_ASSIGN_OR_RETURN(field, ParseByteRate(value));
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set,
      [&field] { return field == kUnlimitedRate ? kNone : FormatBytes(field) + "/s"; });
  properties_.back().find_doubt = DoubtAboutByteRate;
}

void PropertyTable::AddDuration(std::string name, std::string help, std::chrono::milliseconds& field) {
  const auto set = [&field](absl::string_view value) {
    if (IsNone(value)) {
      field = std::chrono::milliseconds::max();
    } else {
      SLIP_ASSIGN_OR_RETURN(field, ParseDuration(value));
    }
    return absl::OkStatus();
  };
  const auto format = IsRetentionTime(name) ? FormatRetention : FormatDuration;
  Add(std::move(name), std::move(help), set,
      [&field, format] { return field == std::chrono::milliseconds::max() ? kNone : format(field); });
}

void PropertyTable::AddBool(std::string name, std::string help, bool& field) {
  const auto set = [&field](absl::string_view value) {
    const bool yes = absl::EqualsIgnoreCase(value, "true");
    if (!yes && !absl::EqualsIgnoreCase(value, "false")) return absl::InvalidArgumentError("is neither true nor false");
    field = yes;
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set, [&field] { return field ? "true" : "false"; });
}

void PropertyTable::AddRatio(std::string name, std::string help, double& field) {
  const auto set = [&field](absl::string_view value) {
    double number = 0;
    if (!absl::SimpleAtod(value, &number)) return absl::InvalidArgumentError("is not a number, such as 0.5");
    field = number;
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set, [&field] { return absl::StrCat(field); });
}

void PropertyTable::AddText(std::string name, std::string help, std::string& field) {
  const auto set = [&field](absl::string_view value) {
    field = std::string(value);
    return absl::OkStatus();
  };
  Add(std::move(name), std::move(help), set, [&field] { return field; });
}

void PropertyTable::AddAlias(std::string alias, std::string name, std::chrono::milliseconds unit) {
  aliases_.push_back({std::move(alias), std::move(name), unit, /*is_limit=*/false});
}

void PropertyTable::AddLimitAlias(std::string alias, std::string name, std::chrono::milliseconds unit) {
  aliases_.push_back({std::move(alias), std::move(name), unit, /*is_limit=*/true});
}

const PropertyTable::Property* PropertyTable::Find(absl::string_view name) const {
  const auto found = std::ranges::find(properties_, name, &Property::name);
  return found == properties_.end() ? nullptr : &*found;
}

bool PropertyTable::Has(absl::string_view name) const {
  return Find(name) != nullptr || std::ranges::find(aliases_, name, &Alias::alias) != aliases_.end();
}

std::string PropertyTable::Hint(absl::string_view key) const {
  std::vector<std::string> names;
  for (const Property& property : properties_) names.push_back(property.name);
  for (const Alias& alias : aliases_) names.push_back(alias.alias);
  std::string nearest = NearestWord(key, names);
  return DeletesRecords(nearest) ? "" : nearest;
}

std::string PropertyTable::OneLetterOff(absl::string_view key) const {
  if (!ProtectsSomething(key)) return "";
  // listener.name.NAME.ssl.client.auth
  constexpr absl::string_view kOfListener = "listener.name.";
  size_t begin = 0;
  if (absl::StartsWith(key, kOfListener)) begin = std::min(key.find('.', kOfListener.size()), key.size() - 1) + 1;
  const auto meant = [&](absl::string_view name) { return EditDistance(key.substr(begin), name) == 1; };
  for (const Property& property : properties_)
    if (meant(property.name)) return absl::StrCat(key.substr(0, begin), property.name);
  return "";
}

absl::Status PropertyTable::CheckKeys(const std::vector<WrittenSetting>& settings, const Replace& replace) {
  std::vector<std::string> unknown;
  std::string secret;      // the last setting, if its value may be a secret that goes on in the next line
  bool is_hidden = false;  // the line before was one of these
  for (const WrittenSetting& setting : settings) {
    for (const auto& add : add_on_demand_)
      if (!Has(setting.key)) add(*this, setting.key);
    const bool is_ours = Has(setting.key), is_kafkas = !is_ours && IsKafkaSetting(setting.key);
    const std::string hint = is_ours ? "" : is_kafkas ? OneLetterOff(setting.key) : Hint(setting.key);
    if (!is_ours && !is_kafkas && hint.empty() && !secret.empty()) {
      if (!std::exchange(is_hidden, true))
        unknown.push_back(absl::StrCat(setting.place, ": this is no setting. If it belongs to ", secret,
                                       ", end each line before it with a backslash, without a blank behind that"));
      continue;
    }
    is_hidden = false;
    secret = MayHoldSecret(setting.key) ? absl::StrCat(setting.key, " (", setting.place, ")") : "";
    if (is_ours) continue;
    if (is_kafkas && hint.empty()) {
      places_[setting.key] = setting.place;
      WrittenSetting& ignored = ignored_.emplace_back(setting);
      if (absl::StatusOr<std::string> value = replace(setting.value); value.ok()) ignored.value = *std::move(value);
      continue;
    }
    const bool is_a_name = !setting.key.empty() && absl::ascii_isalnum(static_cast<unsigned char>(setting.key[0]));
    if (hint.empty() && !is_a_name) {
      unknown.push_back(absl::StrCat(setting.place, ": '", setting.key,
                                     "' begins no setting: KEY=VALUE is expected, a comment begins with #"));
      continue;
    }
    unknown.push_back(absl::StrCat(setting.place, ": unknown property '", setting.key, "'",
                                   hint.empty() ? "" : absl::StrCat(", did you mean '", hint, "'?")));
  }
  if (unknown.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(absl::StrJoin(unknown, "; "), " (--help lists all of them)"));
}

absl::Status PropertyTable::Set(const WrittenSetting& setting, const Replace& replace) {
  const auto alias = std::ranges::find(aliases_, setting.key, &Alias::alias);
  const std::string name = alias == aliases_.end() ? setting.key : alias->name;
  const Property& property = *Find(name);
  absl::StatusOr<std::string> read = replace(setting.value);
  if (!read.ok())
    return absl::InvalidArgumentError(absl::StrCat(setting.place, ": ", setting.key, " ", read.status().message()));
  std::string value = *std::move(read);
  const auto wrong = [&](const absl::Status& why) { return RefuseValue(setting, property.secret, why.message()); };
  const std::optional<Doubt> doubt = property.find_doubt == nullptr ? std::nullopt : property.find_doubt(value);
  if (doubt && doubt->may_mean_more && refuses_doubtful_limits_ && LimitsWhatIsKept(name))
    return wrong(absl::InvalidArgumentError(doubt->AsError()));
  const bool is_limit = alias != aliases_.end() && alias->is_limit && !IsNone(value);
  if (is_limit || (alias != aliases_.end() && alias->unit != std::chrono::milliseconds(1))) {
    const absl::StatusOr<std::chrono::milliseconds> duration = ParseDuration(value, alias->unit);
    if (!duration.ok()) return wrong(duration.status());
    if (is_limit && duration->count() == 0)
      return wrong(absl::InvalidArgumentError("would delete all records: must be at least 1, or -1 for no limit"));
    value = absl::StrCat(is_limit && duration->count() < 0 ? -1 : duration->count());
  }
  if (const absl::Status set = property.set(value); !set.ok()) return wrong(set);
  warnings_.erase(name);
  if (doubt) warnings_[name] = std::string(RefuseValue(setting, property.secret, doubt->AsWarning()).message());
  if (FindReference(setting.value))
    references_[name] = setting.value;
  else
    references_.erase(name);
  places_[name] = name == setting.key ? setting.place : absl::StrCat(setting.place, ", ", setting.key);
  return absl::OkStatus();
}

absl::Status PropertyTable::Apply(const std::vector<WrittenSetting>& settings) {
  return Apply(settings, RefuseReferences);
}

absl::Status PropertyTable::Apply(const std::vector<WrittenSetting>& settings, const Replace& replace) {
  SLIP_RETURN_IF_ERROR(CheckKeys(settings, replace));
  std::map<absl::string_view, const WrittenSetting*> last;
  for (const WrittenSetting& setting : settings) last[setting.key] = &setting;
  for (const Alias& alias : aliases_)
    if (const auto found = last.find(alias.alias); found != last.end())
      SLIP_RETURN_IF_ERROR(Set(*found->second, replace));
  for (const WrittenSetting& setting : settings)
    if (last[setting.key] == &setting && Find(setting.key) != nullptr) SLIP_RETURN_IF_ERROR(Set(setting, replace));
  return absl::OkStatus();
}

absl::Status PropertyTable::ApplyFlags(const std::vector<std::string>& texts, absl::string_view flag) {
  std::vector<WrittenSetting> settings;
  for (const std::string& text : texts) {
    const size_t equals = text.find('=');
    if (equals == std::string::npos)
      return absl::InvalidArgumentError(absl::StrCat(flag, " '", text, "' is not KEY=VALUE"));
    settings.push_back({std::string(absl::StripAsciiWhitespace(text.substr(0, equals))),
                        std::string(absl::StripAsciiWhitespace(text.substr(equals + 1))), std::string(flag)});
  }
  return Apply(settings);
}

absl::Status PropertyTable::ApplyFile(const std::string& path) {
  SLIP_ASSIGN_OR_RETURN(const std::string content, ReadUserFile(path, kConfigFileBytesMax));
  absl::StatusOr<std::vector<PropertyLine>> lines = ParseJavaProperties(content);
  if (!lines.ok()) return absl::InvalidArgumentError(absl::StrCat(path, " ", lines.status().message()));
  const ConfigProviders providers(*lines);
  std::vector<WrittenSetting> settings;
  for (const PropertyLine& line : *lines)
    settings.push_back({line.key, line.value, absl::StrCat(path, " line ", line.line)});
  return Apply(settings, [&providers](absl::string_view value) { return providers.Replace(value); });
}

std::string PropertyTable::DescribeIgnored() const {
  if (ignored_.empty()) return "";
  std::vector<std::string> names;
  absl::string_view last_file;
  for (const WrittenSetting& setting : ignored_) {
    absl::string_view place = setting.place;
    const absl::string_view file = place.substr(0, place.rfind(" line "));
    if (file != place && file == std::exchange(last_file, file)) place.remove_prefix(file.size() + 1);
    names.push_back(absl::StrCat(setting.key, " (", place, ")"));
  }
  return absl::StrCat("these settings of Kafka have no effect here: ", absl::StrJoin(names, ", "));
}

std::string PropertyTable::Warnings() const {
  std::vector<std::string> warnings;
  for (const auto& [name, warning] : warnings_) warnings.push_back(warning);
  if (!ignored_.empty()) warnings.push_back(DescribeIgnored());
  return absl::StrJoin(warnings, ". ");
}

std::string PropertyTable::PlaceOf(absl::string_view key) const {
  const auto place = places_.find(std::string(key));
  return place == places_.end() ? "" : place->second;
}

absl::Status PropertyTable::Blame(absl::string_view key, const absl::Status& status) const {
  const auto reference = references_.find(std::string(key));
  if (status.ok() || reference == references_.end()) return Annotate(status, PlaceOf(key));
  return absl::Status(status.code(), absl::StrCat(PlaceOf(key), ": ", HideQuoted(status.message(), reference->second)));
}

absl::Status PropertyTable::Locate(const absl::Status& status) const {
  for (const Property& property : properties_) {
    const auto place = places_.find(property.name);
    if (status.ok() || place == places_.end() || !absl::StartsWith(status.message(), property.name + " ")) continue;
    const bool shown = !property.by_default.empty() && property.by_default != kNone &&
                       IsWithinBoundsOf(status.message(), property.name, property.by_default) &&
                       !absl::EndsWith(status.message(), property.by_default);  // it says already what to write
    return absl::Status(status.code(), absl::StrCat(place->second, ": ", status.message(),
                                                    shown ? absl::StrCat(", such as ", property.by_default) : ""));
  }
  return status;
}

std::map<std::string, std::string> PropertyTable::Values() const {
  std::map<std::string, std::string> values;
  for (const Property& property : properties_) values[property.name] = property.get();
  return values;
}

std::vector<SettingInUse> PropertyTable::SettingsInUse() const {
  std::vector<SettingInUse> settings;
  for (const Property& property : properties_) {
    const std::string place = PlaceOf(property.name);
    const auto reference = references_.find(property.name);
    const std::string value = reference == references_.end() ? property.get() : reference->second;
    settings.push_back({.name = property.name,
                        .value = property.secret && !value.empty() ? "(hidden)" : value,
                        .origin = place.empty() ? "default" : AsOrigin(place),
                        .warning = warnings_.contains(property.name) ? warnings_.at(property.name) : ""});
  }
  for (const WrittenSetting& setting : ignored_)
    settings.push_back({.name = setting.key, .value = "", .origin = AsOrigin(setting.place), .ignored = true});
  return settings;
}

std::string PropertyTable::AcceptedValues(const Property& property, const std::function<absl::Status()>& check) const {
  const std::string kept = property.get();
  std::string accepted;
  // The second value is for settings with which another one becomes invalid first.
  for (const char* impossible : {"-2000000000", "2000000000"}) {
    const absl::Status set = property.set(impossible);
    absl::string_view error = set.message();
    if (absl::ConsumePrefix(&error, "is none of ")) accepted = std::string(error);
    if (error == "is neither true nor false") accepted = "true, false";
    if (!set.ok()) break;
    const absl::Status checked = check();
    constexpr absl::string_view kBounds = ", must be ";
    const size_t at = checked.message().find(kBounds);
    if (at == absl::string_view::npos || !absl::StartsWith(checked.message(), property.name + " ")) continue;
    accepted = FormatBounds(checked.message().substr(at + kBounds.size()), property.set, property.get);
    break;
  }
  property.set(kept).IgnoreError();  // refused only if no other value was accepted before
  // Beside its bounds a setting may have a value with a meaning of its own, which its description explains.
  for (const char* special : {"-1", "0"}) {
    const bool explained = absl::StrContains(property.help, absl::StrCat("; ", special, ": "));
    const bool named = absl::StrContains(absl::StrCat(" ", accepted, " "), absl::StrCat(" ", special, " "));
    if (explained && !named && !accepted.empty()) accepted = absl::StrCat(special, ", or ", accepted);
  }
  return accepted;
}

std::vector<SettingDescription> PropertyTable::Describe(const std::function<absl::Status()>& check) const {
  std::vector<SettingDescription> settings;
  for (const Property& property : properties_) {
    settings.push_back({property.name, property.by_default, AcceptedValues(property, check), property.help, {}});
    for (const Alias& alias : aliases_)
      if (alias.name == property.name) settings.back().aliases.push_back(alias.alias);
  }
  return settings;
}

std::string PropertyTable::Help(absl::string_view written) const {
  std::string text = absl::StrCat("Properties (", written, "):\n");
  for (const Property& property : properties_) {
    std::vector<std::string> notes, aliases;
    if (!property.by_default.empty()) notes.push_back("default " + property.by_default);
    for (const Alias& alias : aliases_)
      if (alias.name == property.name) aliases.push_back(alias.alias);
    if (!aliases.empty()) notes.push_back("also called " + absl::StrJoin(aliases, ", "));
    absl::StrAppend(&text, "  ", property.name, "\n      ", property.help,
                    notes.empty() ? "" : absl::StrCat(" (", absl::StrJoin(notes, "; "), ")"), "\n");
  }
  return text;
}

}  // namespace slipstream
