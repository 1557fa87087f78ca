#include "tools/mirror/settings/mirror_maker_settings.h"

#include <absl/algorithm/container.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <utility>

#include "log/base/nearest.h"
#include "session/http/registry_settings.h"
#include "settings/words.h"

namespace slipstream {
namespace {

struct Explained {
  absl::string_view name;          // without the names of clusters
  absl::string_view harmless;      // ends of the values that change nothing, separated by blanks
  absl::string_view mirror_maker;  // "MirrorMaker 2 would ..."; empty: other values only get a warning
  absl::string_view ours;          // "this mirror ...", or the remark in that warning
};

constexpr char kUseTopics[] = "selects them by topics and topics.exclude; remove this line, and write the names there";
constexpr char kUseGroups[] = "selects them by groups and groups.exclude; remove this line, and write the names there";
constexpr char kAsTheyAre[] = "copies the bytes as they are";

constexpr std::array<Explained, 23> kExplained = {{
    {"topic.filter.class", "DefaultTopicFilter", "select topics with this class", kUseTopics},
    {"group.filter.class", "DefaultGroupFilter", "select groups with this class", kUseGroups},
    {"config.property.filter.class", "DefaultConfigPropertyFilter", "select settings of topics with this class",
     "selects them by config.properties.exclude; remove this line, and write the names there"},
    {"refresh.topics.enabled", "true", "copy only topics that are there at the start",
     "also copies topics that are created later; remove this line, and use plain names in topics to copy no others"},
    {"refresh.groups.enabled", "true", "copy the offsets only of groups that are there at the start",
     "also copies the offsets of new groups; remove this line, and use plain names in groups to copy no others"},
    {"transforms", "", "change the records", kAsTheyAre},
    {"consumer.interceptor.classes", "", "change the records with these classes", kAsTheyAre},
    {"producer.interceptor.classes", "", "change the records with these classes", kAsTheyAre},
    {"key.converter", "ByteArrayConverter", "convert the records' keys", kAsTheyAre},
    {"value.converter", "ByteArrayConverter", "convert the records' values", kAsTheyAre},
    {"header.converter", "ByteArrayConverter SimpleHeaderConverter", "convert the records' headers", kAsTheyAre},
    {"consumer.isolation.level", "read_committed", "", "only committed records are copied"},
    {"heartbeats.replication.enabled", "", "", "the setting topics also selects heartbeat topics"},
    {"producer.acks", "all -1", "", "the mirror always uses acks=all"},
    {"producer.compression.type", "", "", "batches keep their compression"},
    {"errors.tolerance", "none", "", "no record is skipped"},
    {"exactly.once.source.support", "", "", "each record is written once without transactions"},
    {"forwarding.admin.class", "ForwardingAdmin", "", "the mirror creates and changes topics itself"},
    {"sync.topic.configs.interval.seconds", "", "", "every minute"},
    {"sync.topic.acls.interval.seconds", "", "", "every minute"},
    {"refresh.groups.interval.seconds", "", "", "sync.group.offsets.interval.seconds applies"},
    {"emit.offset-syncs.enabled", "", "", "there is no offset-syncs topic"},
    {"tasks.max", "", "", "use --group-id for several machines"},
}};

// Returns the setting's own name if it is one of these flows or their clusters; empty: it has no effect on them.
absl::string_view NameOfFlows(absl::string_view key, const std::vector<std::string>& flows) {
  bool is_of_source = false, is_of_target = false, has_cluster = false;
  for (const std::string& flow : flows) {
    const std::pair<std::string, std::string> ends = absl::StrSplit(flow, "->");
    if (absl::ConsumePrefix(&key, flow + ".")) {
      is_of_source = is_of_target = true;
    } else if (absl::StartsWith(key, ends.first + ".")) {
      is_of_source = has_cluster = true;
    } else if (absl::StartsWith(key, ends.second + ".")) {
      is_of_target = has_cluster = true;
    }
  }
  if (has_cluster) key.remove_prefix(key.find('.') + 1);
  if (!absl::ConsumePrefix(&key, "source.")) absl::ConsumePrefix(&key, "target.");
  const bool has_effect = absl::StartsWith(key, "consumer.")   ? is_of_source
                          : absl::StartsWith(key, "producer.") ? is_of_target
                                                               : true;
  return has_effect ? key : "";
}

bool IsHarmless(const Explained& setting, absl::string_view value) {
  if (value.empty()) return true;
  for (absl::string_view rest = setting.harmless; !rest.empty();) {
    const absl::string_view end = rest.substr(0, rest.find(' '));
    if (absl::EndsWithIgnoreCase(value, end)) return true;
    rest.remove_prefix(std::min(rest.size(), end.size() + 1));
  }
  return false;
}

// Returns true for a line such as "east.consumer.isolation.level = read_committed", whichever cluster it names.
bool AsksForWhatMirrorDoes(absl::string_view key, absl::string_view value) {
  return !value.empty() && absl::c_any_of(kExplained, [&](const Explained& setting) {
    const absl::string_view name = absl::StripPrefix(absl::StripPrefix(setting.name, "consumer."), "producer.");
    return (key == name || absl::EndsWith(key, absl::StrCat(".", name))) && IsHarmless(setting, value);
  });
}

}  // namespace

UnsupportedSetting ExplainUnsupported(absl::string_view key, absl::string_view value,
                                      const std::vector<std::string>& flows, const std::vector<std::string>& known) {
  if (AsksForWhatMirrorDoes(key, value)) return {};

  const absl::string_view name = NameOfFlows(key, flows);
  const auto* const found = absl::c_find_if(kExplained, [name](const Explained& each) { return each.name == name; });
  const bool differs = found != kExplained.end() && !IsHarmless(*found, value);
  if (differs && found->mirror_maker.empty()) return {.text = "", .is_listed = true, .remark = found->ours};
  if (differs)
    return {absl::StrCat(key, " is not supported. MirrorMaker 2 would ", found->mirror_maker, "; this mirror ",
                         found->ours),
            /*is_refused=*/true};

  const absl::string_view of_registry = ExplainIgnoredRegistrySetting(name);
  UnsupportedSetting listed{.text = "", .is_listed = true, .remark = of_registry};
  const std::string no_effect = absl::StrCat(key, " has no effect");
  const std::string nearest = NearestWord(name, known), meant = MeantName(name, known);
  if (key == nearest && !flows.empty())
    return {absl::StrCat(no_effect, " without a SOURCE->TARGET prefix; write ", flows.front(), ".", key)};
  if (found != kExplained.end() || name == nearest) return listed;
  const std::string advice = meant.empty() ? "" : absl::StrCat(", did you mean ", meant, "?");
  if (nearest == "log.level") return {no_effect + advice};  // such as librdkafka's log_level; the copy is the same
  if (!nearest.empty() && EditDistance(name, nearest) <= 2)
    return {absl::StrCat("there is no setting ", key, advice), true};
  if (meant == "topics" || meant == "groups") return {no_effect + advice};
  return listed;
}

}  // namespace slipstream
