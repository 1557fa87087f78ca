#include "tools/kraft/survey/topic_defaults.h"

#include <absl/algorithm/container.h>
#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "broker/topic_settings_table.h"
#include "log/deletion_settings.h"
#include "session/admin/setting_values.h"
#include "tools/kraft/member_settings.h"

namespace slipstream {
namespace {

constexpr char kAutoCreate[] = "auto.create.topics.enable", kNumPartitions[] = "num.partitions",
               kReplicationFactor[] = "default.replication.factor";
constexpr int8_t kSourceOneBroker = 2, kSourceAllBrokers = 3;  // of dynamic settings
constexpr absl::string_view kRetentions[] = {"retention.ms", "retention.bytes", "delete.retention.ms"};
constexpr absl::string_view kWorthAWarning[] = {"retention.ms", "retention.bytes", kCleanupPolicy,
                                                "min.insync.replicas", "max.message.bytes"};

// These count only if the setting in milliseconds is unset, in this order.
struct CoarseSetting {
  const char *of_topic, *of_broker;
  int64_t milliseconds;
};
constexpr CoarseSetting kCoarseSettings[] = {{"retention.ms", "log.retention.minutes", 60'000},
                                             {"retention.ms", "log.retention.hours", 3'600'000},
                                             {"segment.ms", "log.roll.hours", 3'600'000}};

absl::string_view BrokerNameOf(absl::string_view topic_setting) {
  return std::ranges::find(kTopicDefaultNames, topic_setting, &TopicDefaultName::of_topic)->of_broker;
}

struct BrokerValue {
  std::string value;
  int8_t source = 0;
};

// Synonyms come in the order of their precedence, and have the values as they were written.
std::optional<BrokerValue> ValueOnOneBroker(const DescribeConfigsResult& result, absl::string_view name) {
  const auto setting = std::ranges::find(result.configs, name, &DescribeConfigsResourceResult::name);
  if (setting == result.configs.end()) return std::nullopt;
  for (const DescribeConfigsSynonym& synonym : setting->synonyms)
    if (synonym.name == name && synonym.source != kSourceAllBrokers && synonym.value)
      return BrokerValue{TrimmedAsKafka(*synonym.value), synonym.source};
  return std::nullopt;
}

// Returns the policy that removes only what both remove.
std::string CommonPolicy(absl::string_view one, absl::string_view other) {
  TopicConfig first, second;
  if (!SetCleanupPolicy(one, first.log) || !SetCleanupPolicy(other, second.log)) return "";
  first.log.cleanup_delete &= second.log.cleanup_delete;
  first.log.cleanup_compact &= second.log.cleanup_compact;
  return FindTopicSetting(kCleanupPolicy)->show(first);
}

// Chooses between two brokers' values. A negative retention has no limit.
std::string Reconcile(absl::string_view name, const std::string& one, const std::string& other) {
  if (name == kCleanupPolicy) return CommonPolicy(one, other);
  int64_t first = 0, second = 0;
  if (!absl::SimpleAtoi(one, &first) || !absl::SimpleAtoi(other, &second)) return one;
  if (absl::c_linear_search(kRetentions, name) && std::min(first, second) < 0) return "-1";
  return second > first ? other : one;
}

// Returns the value in the form that this broker shows, so that equal values have equal texts.
std::string Normalized(absl::string_view name, const std::string& value) { return Reconcile(name, value, value); }

// Returns the value that a broker's topics get; nullopt: it is not known.
std::optional<std::string> DefaultInUse(const std::string& name, const SurveyedBroker& broker,
                                        const ClusterRules& rules) {
  if (broker.dynamic_defaults.contains(name)) return broker.dynamic_defaults.at(name);
  const auto for_all = rules.of_all_brokers().find(std::string(BrokerNameOf(name)));
  if (for_all != rules.of_all_brokers().end() && for_all->second) return Normalized(name, *for_all->second);
  if (broker.topic_defaults && broker.topic_defaults->contains(name)) return broker.topic_defaults->at(name);
  return std::nullopt;
}

// A live broker is always awaited, and a fenced one only while no other has responded.
std::optional<BrokerId> FindAwaited(const ClusterImage& image, const KafkaFacts& facts, bool has_response) {
  for (const auto& [id, broker] : image.brokers())
    if (KindOf(id, image, facts) == BrokerKind::kUnknown && (image.IsAlive(id) || !has_response)) return id;
  return std::nullopt;
}

constexpr std::chrono::minutes kFencedAtStartMax{1};  // a healthy broker is fenced too, until it has started

std::string WarningOfAwaited(BrokerId broker, absl::string_view why) {
  return absl::StrCat("this broker deletes no records by a default that its file leaves unset, until broker ",
                      broker.value, " has sent its topic defaults: ", why);
}

}  // namespace

DescribeConfigsRequest RequestForTopicDefaults(BrokerId broker) {
  std::vector<std::string> names = {kAutoCreate, kNumPartitions, kReplicationFactor};
  for (const TopicDefaultName& name : kTopicDefaultNames) names.emplace_back(name.of_broker);
  for (const CoarseSetting& setting : kCoarseSettings) names.emplace_back(setting.of_broker);
  return {.resources = {{ConfigResourceType::kBroker, absl::StrCat(broker.value), std::move(names)}},
          .include_synonyms = true};
}

void ReadTopicDefaults(const DescribeConfigsResult& result, SurveyedBroker& broker) {
  TopicSettings& defaults = broker.topic_defaults.emplace();
  for (const auto& [of_topic, of_broker] : kTopicDefaultNames) {
    const std::optional<BrokerValue> found = ValueOnOneBroker(result, of_broker);
    if (!found) continue;
    defaults[of_topic] = Normalized(of_topic, found->value);
    if (found->source == kSourceOneBroker) broker.dynamic_defaults[of_topic] = defaults[of_topic];
  }

  for (const auto& [of_topic, of_broker, milliseconds] : kCoarseSettings) {
    const std::optional<BrokerValue> found = ValueOnOneBroker(result, of_broker);
    if (int32_t count = 0; found && absl::SimpleAtoi(found->value, &count))
      defaults.try_emplace(of_topic, absl::StrCat(count < 0 ? -1 : count * milliseconds));
  }

  const auto written = [&](const char* name) {
    const std::optional<BrokerValue> found = ValueOnOneBroker(result, name);
    return !found || found->source == static_cast<int8_t>(ConfigSource::kDefault) ? "" : found->value;
  };
  const auto number = [&](const char* name) {
    int32_t value = 0;
    return absl::SimpleAtoi(written(name), &value) ? value : -1;
  };
  broker.creation = {!absl::EqualsIgnoreCase(written(kAutoCreate), "false"), number(kNumPartitions),
                     number(kReplicationFactor)};
}

AdoptedDefaults::Source AdoptedDefaults::FindSource(const ClusterImage& image, const KafkaFacts& facts) {
  Source source = Source::kNoKafka;
  for (const auto& [id, broker] : facts.brokers) {
    if (KindOf(id, image, facts) != BrokerKind::kKafka) continue;
    if (broker.topic_defaults) return Source::kKafka;
    source = Source::kRefused;
  }
  return source;
}

TopicSettings AdoptedDefaults::OwnDefaults(const ClusterImage& image) const {
  TopicSettings own;
  for (TopicSettingInfo& info : AllTopicSettings(FileDefaultsOfTopics(config_, image.rules())))
    own.emplace(info.name, std::move(info.default_value));
  return own;
}

bool AdoptedDefaults::IsSetInFile(absl::string_view broker_setting) const {
  const auto found = std::ranges::find(config_.file_settings, broker_setting, &BrokerSetting::name);
  return found != config_.file_settings.end() && !found->is_default;
}

AutoCreation AdoptedDefaults::AdoptCreation(const KafkaFacts& facts) const {
  AutoCreation creation{config_.auto_create_topics, config_.num_partitions, config_.default_replication_factor};
  for (const auto& [id, broker] : facts.brokers) {
    const AutoCreation& theirs = broker.creation;
    if (!IsSetInFile(kAutoCreate)) creation.is_enabled &= theirs.is_enabled;
    if (config_.num_partitions < 0) creation.partitions = std::max(creation.partitions, theirs.partitions);
    if (config_.default_replication_factor < 0)
      creation.replication_factor = std::max(creation.replication_factor, theirs.replication_factor);
  }
  return creation;
}

TopicSettings AdoptedDefaults::Adopt(const TopicSettings& own, const KafkaFacts& facts) const {
  TopicSettings adopted;
  for (const auto& [id, broker] : facts.brokers) {
    for (const auto& [name, value] : broker.topic_defaults.value_or(TopicSettings())) {
      if (IsSetInFile(BrokerNameOf(name))) continue;
      const bool never_falls = absl::c_linear_search(kRetentions, name);
      std::string& chosen = adopted.try_emplace(name, never_falls ? own.at(name) : value).first->second;
      chosen = Reconcile(name, chosen, value);
    }
  }
  std::erase_if(adopted, [&own](const auto& setting) { return own.at(setting.first) == setting.second; });
  return adopted;
}

bool AdoptedDefaults::Update(const ClusterImage& image, const KafkaFacts& facts) {
  if (config_.is_link) return false;
  const auto before = std::pair(awaited_.has_value(), settings_);

  source_ = FindSource(image, facts);
  awaited_ = FindAwaited(image, facts, /*has_response=*/source_ != Source::kNoKafka);
  if (source_ == Source::kKafka) {
    settings_ = Adopt(OwnDefaults(image), facts);
    creation_ = AdoptCreation(facts);
  }
  return before != std::pair(awaited_.has_value(), settings_);
}

std::set<std::string> AdoptedDefaults::Differences(const ClusterImage& image, const KafkaFacts& facts) const {
  const TopicSettings own = OwnDefaults(image), dynamic = image.TopicDefaults();
  std::set<std::string> lines;
  for (const absl::string_view setting : kWorthAWarning) {
    const std::string name(setting);
    const bool is_dynamic = dynamic.contains(name), is_adopted = !is_dynamic && settings_.contains(name);
    const std::string used = Normalized(name, (is_dynamic ? dynamic : is_adopted ? settings_ : own).at(name));
    const auto differs = [&](const auto& broker) {
      return DefaultInUse(name, broker.second, image.rules()).value_or(used) != used;
    };

    if (const auto other = std::ranges::find_if(facts.brokers, differs); other != facts.brokers.end()) {
      const std::string shown = used.empty() ? "empty, which keeps all records," : absl::StrCat("'", used, "'");
      lines.insert(absl::StrCat(BrokerNameOf(name), " is ", shown, " on this broker, but '",
                                DefaultInUse(name, other->second, image.rules()).value_or(""), "' on broker ",
                                other->first.value, "; give all brokers the same value"));
    } else if (is_adopted) {
      lines.insert(absl::StrCat("this broker has taken ", BrokerNameOf(name), "=", used,
                                " from Kafka's brokers; write it into its file ",
                                source_ == Source::kKafka ? "too" : "before a restart loses it"));
    }
  }
  return lines;
}

void AdoptedDefaults::Warn(const ClusterImage& image, const KafkaFacts& facts,
                           std::chrono::steady_clock::time_point now) {
  if (config_.is_link) return;
  std::set<std::string> lines = Differences(image, facts);
  if (source_ == Source::kRefused) lines.insert(kDefaultsAreRefused);

  if (!awaited_ || image.IsAlive(*awaited_))
    fenced_.reset();
  else if (!fenced_ || fenced_->first != *awaited_)
    fenced_.emplace(*awaited_, now);

  if (fenced_ && now - fenced_->second >= kFencedAtStartMax)
    lines.insert(WarningOfAwaited(fenced_->first, "it is fenced; start it, or unregister it if it is gone for good"));
  else if (!fenced_ && awaited_ && facts.errors.contains(*awaited_))
    lines.insert(WarningOfAwaited(*awaited_, facts.errors.at(*awaited_)));

  for (const std::string& line : lines)
    if (!warnings_.contains(line)) notice_(line);
  warnings_ = std::move(lines);
}

bool AdoptedDefaults::MustKeepRecords(const TopicSettings& in_metadata, const LogConfig& log) const {
  if (!awaited_) return false;
  const auto is_unset = [&](const char* name) {
    return !in_metadata.contains(name) && !IsSetInFile(BrokerNameOf(name));
  };
  const bool compacts_by_default = is_unset("delete.retention.ms") || is_unset("min.compaction.lag.ms");
  return is_unset(kCleanupPolicy) || (log.cleanup_delete && is_unset("retention.ms")) ||
         (log.cleanup_compact && compacts_by_default);
}

}  // namespace slipstream
