#include "tools/verify/emptied_partitions.h"

#include <absl/strings/str_cat.h>

#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "audit/audited_cluster.h"
#include "audit/deletion_rules.h"
#include "audit/judge.h"
#include "session/client/cluster_client.h"
#include "tools/common/run_main.h"
#include "tools/verify/gate/audited_side.h"

namespace slipstream {
namespace {

constexpr std::chrono::minutes kClockOfBAheadMax{1};

asio::awaitable<AuditedCluster::Settings> AskSettingsOfSide(asio::io_context& io, const VerifiedSide& side,
                                                            std::set<std::string> topics) {
  ClusterClient client(io, side.brokers, side.client);
  const absl::Status found = co_await client.Bootstrap();
  client.Close();
  AuditedCluster::Settings settings;
  if (!found.ok()) {
    for (const std::string& topic : topics) settings[topic] = found;
    co_return settings;
  }
  TaskGroup tasks(io);
  AuditedCluster cluster(tasks, side.client, client.metadata(), "second cluster");
  settings = co_await cluster.AskSettings(std::move(topics));
  co_return settings;
}

// Adds a partition whose copy has had these records, and starts after them.
void AddEmptiedPartition(const OlderRecords& older, TopicFacts& topic) {
  const int32_t index = older.partition.partition;
  const Offset end = older.from + older.count;
  topic.source->partitions[index] = LogEnds{older.from, end};
  topic.copy->partitions[index] = LogEnds{end, end};
  topic.notes[index] = ExpectedCopy::SameOffsets(older.from, end, end);
  topic.copy_bytes[index] = 0;
  if (!topic.asked.ok()) return;
  const auto now = (std::chrono::system_clock::now() + kClockOfBAheadMax).time_since_epoch();
  const int64_t age_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count() - older.newest.value;
  const std::optional<int64_t> retention_ms = RetentionOf(*topic.asked).ms;
  topic.retained_from[index] = retention_ms && age_ms > *retention_ms ? end : older.from;
}

}  // namespace

void JudgeEmptiedPartitions(const VerifyRequest& request, VerifyReport& report) {
  const auto& [options, a, b, filter, names, warn, check_age] = request;
  std::map<TopicPartition, OlderRecords> emptied;
  std::set<std::string> copies;
  for (const OlderRecords& older : report.FindEmptiedInB()) {
    emptied[older.partition] = older;
    copies.insert(names.Of(older.partition.topic));
  }
  if (emptied.empty()) return;
  AuditedCluster::Settings settings;
  if (!a.is_backup() && b.is_cluster()) {
    asio::io_context io(1);
    settings = RunMain(io, AskSettingsOfSide(io, b, std::move(copies)));
  } else if (!a.is_backup()) {
    const TopicSettings retention = ReadRetentionOfLogDirs(b);
    for (const std::string& copy : copies) settings[copy] = retention;
  }
  AuditFacts facts;
  facts.excused = options.excused;
  for (const auto& [partition, older] : emptied) {
    if (facts.topics.empty() || facts.topics.back().name != partition.topic) {
      TopicFacts& topic = facts.topics.emplace_back();
      topic.name = partition.topic;
      topic.copy_name = names.Of(topic.name);
      topic.source = topic.copy = TopicSide();
      if (const auto found = settings.find(topic.copy_name); found != settings.end()) topic.asked = found->second;
    }
    AddEmptiedPartition(older, facts.topics.back());
  }
  if (!a.is_backup()) ExcuseStartsOfLogDirs(b, facts.topics);
  bool has_warned = false;
  const AuditReport judged = Judge(facts);
  for (const AuditItem& item : judged.items()) {
    if (item.kind != ItemKind::kPartition) continue;
    const OlderRecords& older = emptied.at({item.name, item.partition});
    if (item.fails)
      report.AddDifference({older.partition, older.from, "beginning", absl::StrCat("has ", older.CountInText()),
                            "has none of them, so nothing was compared"});
    else if (item.verdict() == Verdict::kUnknown && !std::exchange(has_warned, true))
      warn(absl::StrCat("not checked: whether retention has emptied ", older.partition.ToString(), " in B (",
                        item.detail, ")"));
  }
}

}  // namespace slipstream
