// The functions of slipstream/c/cluster.h.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <memory>
#include <set>

#include "embed/c/c_types.h"
#include "embed/c/view_handle.h"
#include "session/wire/kafka_error.h"
#include "slipstream/cluster.h"

struct slipstream_cluster {
  std::unique_ptr<slipstream::controller::Cluster> cluster;
  slipstream_view view;
  const pid_t process = ::getpid();
};

namespace slipstream::c {
namespace {

using controller::Cluster;

Cluster& ClusterOf(slipstream_cluster* handle) { return *NeedOwn(handle, "cluster").cluster; }

Cluster::Time ReadTime(int64_t now_ms) {
  constexpr int64_t kMax = int64_t{1} << 42;  // 139 years; twice that still fits into nanoseconds
  if (now_ms < 0 || now_ms > kMax) RefuseArgument(absl::StrCat("now_ms is ", now_ms, ", but must be 0 to ", kMax));
  return Cluster::Time(std::chrono::milliseconds(now_ms));
}

Cluster::Settings ReadSettings(const slipstream_setting* settings, size_t count, const char* name) {
  Cluster::Settings read;
  for (const slipstream_setting& setting : ReadArray(settings, count, name))
    read[ReadText(setting.name, "a setting's name")] = ReadText(setting.value, "a setting's value");
  return read;
}

Cluster::Options ReadClusterOptions(const slipstream_cluster_options& given) {
  Cluster::Options options;
  options.cluster_id = ReadText(given.cluster_id, "cluster_id");
  options.topic_defaults = ReadSettings(given.topic_defaults, given.topic_default_count, "topic_defaults");
  if (given.session_timeout_ms != 0)
    options.session_timeout = ReadDuration(given.session_timeout_ms, "session_timeout_ms");
  if (given.piece_bytes_max != 0) options.piece_bytes_max = given.piece_bytes_max;
  return options;
}

Cluster::NewTopic ReadNewTopic(const slipstream_new_topic& given) {
  CheckFlags(given.flags, SLIPSTREAM_VALIDATE_ONLY, "topic");
  const int32_t factor = given.replication_factor;
  if (factor < -1 || factor > SLIPSTREAM_REPLICAS_MAX)
    throw Failure{SLIPSTREAM_INVALID_ARGUMENT, static_cast<int32_t>(KafkaError::kInvalidReplicationFactor),
                  absl::StrCat("replication_factor is ", factor, ", but must be 1 to ", SLIPSTREAM_REPLICAS_MAX)};

  Cluster::NewTopic topic;
  topic.name = ReadText(given.name, "name");
  topic.settings = ReadSettings(given.settings, given.setting_count, "settings");
  topic.validate_only = (given.flags & SLIPSTREAM_VALIDATE_ONLY) != 0;
  if (given.partitions != 0) topic.partitions = given.partitions;
  if (factor != 0) topic.replication_factor = static_cast<int16_t>(factor);
  for (const slipstream_ids& ids : ReadArray(given.replicas, given.replicas_count, "replicas"))
    topic.replicas.push_back(ReadIds(ids, "replicas"));
  return topic;
}

Cluster::Adoption ReadAdoption(const slipstream_adoption& given) {
  CheckFlags(given.flags, SLIPSTREAM_VALIDATE_ONLY, "adoption");
  const std::span brokers = ReadArray(given.brokers, given.broker_count, "brokers");
  Cluster::Adoption adoption{.brokers = {brokers.begin(), brokers.end()},
                             .validate_only = (given.flags & SLIPSTREAM_VALIDATE_ONLY) != 0};
  for (const slipstream_topic_from& from : ReadArray(given.topics_from, given.topics_from_count, "topics_from"))
    adoption.topics_from[ReadText(from.topic, "a topic of topics_from")] = from.broker_id;
  return adoption;
}

// During a reassignment a slipstream_state must hold the old and the new replicas.
void CheckThatReplicasFit(const Cluster& cluster, const Replicas::Partition& name, const std::vector<int32_t>& wanted) {
  Cluster::Partition partition;
  if (!cluster.DescribePartition(name, partition).ok()) return;
  std::set<int32_t> all(wanted.begin(), wanted.end());
  all.insert(partition.state.replicas.begin(), partition.state.replicas.end());
  ShowIds({all.begin(), all.end()});
}

template <class Struct>
struct ItemWithBytes {
  Struct shown;
  Cluster::Bytes bytes;

  slipstream_bytes Keep(Cluster::Bytes taken) {
    bytes = std::move(taken);
    return {bytes.data(), bytes.size()};
  }
};

}  // namespace

extern "C" {

slipstream_code slipstream_cluster_load(const slipstream_cluster_options* options, const slipstream_bytes* pieces,
                                        size_t piece_count, slipstream_cluster** cluster, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(cluster, "cluster");
    std::vector<Cluster::Bytes> stored;
    for (const slipstream_bytes& piece : ReadArray(pieces, piece_count, "pieces")) {
      const std::span bytes = ReadBytes(piece.data, piece.length, "a piece");
      stored.emplace_back(bytes.begin(), bytes.end());
    }

    auto handle = std::make_unique<slipstream_cluster>();
    Check(Cluster::Load(ReadClusterOptions(ReadStruct(options, "options")), stored, handle->cluster));
    handle->view.source = handle->cluster.get();
    *cluster = handle.release();
  });
}

void slipstream_cluster_free(slipstream_cluster* cluster) {
  if (cluster != nullptr && cluster->process == ::getpid()) delete cluster;
}

slipstream_code slipstream_cluster_view(slipstream_cluster* cluster, const slipstream_view** view,
                                        slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(view, "view");
    *view = &NeedOwn(cluster, "cluster").view;
  });
}

slipstream_code slipstream_cluster_on_report(slipstream_cluster* cluster, uint64_t peer, const void* report,
                                             size_t length, slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).OnReport(peer, ReadBytes(report, length, "report"))); });
}

slipstream_code slipstream_cluster_take_change(slipstream_cluster* cluster, int64_t now_ms,
                                               slipstream_piece_list** list, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Cluster::Piece> pieces;
    Check(ClusterOf(cluster).TakeChange(ReadTime(now_ms), pieces));

    auto owner = std::make_unique<AllocatedList<slipstream_piece_list, ItemWithBytes<slipstream_piece>>>();
    for (Cluster::Piece& piece : pieces) {
      auto& item = owner->Add();
      item.shown = {sizeof item.shown, 0, piece.number, piece.keep_from, item.Keep(std::move(piece.bytes))};
    }
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_cluster_on_stored(slipstream_cluster* cluster, int64_t now_ms, slipstream_reply_list** list,
                                             slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Cluster::Reply> replies;
    Check(ClusterOf(cluster).OnStored(ReadTime(now_ms), replies));

    auto owner = std::make_unique<AllocatedList<slipstream_reply_list, ItemWithBytes<slipstream_reply>>>();
    for (Cluster::Reply& reply : replies) {
      auto& item = owner->Add();
      item.shown = {sizeof item.shown, reply.broker, reply.peer, item.Keep(std::move(reply.bytes))};
    }
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_cluster_take_notices(slipstream_cluster* cluster, slipstream_text_list** list,
                                                slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    *list = ShowTexts(ClusterOf(cluster).TakeNotices());
  });
}

slipstream_code slipstream_cluster_is_applied(slipstream_cluster* cluster, int64_t version, bool* is_applied,
                                              slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(is_applied, "is_applied");
    *is_applied = ClusterOf(cluster).IsApplied(version);
  });
}

slipstream_code slipstream_cluster_create_topic(slipstream_cluster* cluster, const slipstream_new_topic* topic,
                                                slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).CreateTopic(ReadNewTopic(ReadStruct(topic, "topic")))); });
}

slipstream_code slipstream_cluster_alter_topic(slipstream_cluster* cluster, const char* topic,
                                               const slipstream_setting* settings, size_t setting_count,
                                               slipstream_error* error) {
  return Call(error, [&] {
    Cluster::SettingChanges changes;
    for (const slipstream_setting& setting : ReadArray(settings, setting_count, "settings"))
      changes[ReadText(setting.name, "a setting's name")] =
          setting.value == nullptr ? std::nullopt : std::optional<std::string>(setting.value);
    Check(ClusterOf(cluster).AlterTopic(ReadText(topic, "topic"), changes));
  });
}

slipstream_code slipstream_cluster_widen_topic(slipstream_cluster* cluster, const char* topic, int32_t partitions,
                                               slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).WidenTopic(ReadText(topic, "topic"), partitions)); });
}

slipstream_code slipstream_cluster_delete_topic(slipstream_cluster* cluster, const char* topic,
                                                slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).DeleteTopic(ReadText(topic, "topic"))); });
}

slipstream_code slipstream_cluster_reassign(slipstream_cluster* cluster, const slipstream_partition* partition,
                                            const slipstream_ids* replicas, int64_t throttle, slipstream_error* error) {
  return Call(error, [&] {
    const Replicas::Partition name = ReadPartition(partition);
    const std::vector<int32_t> wanted = ReadIds(Need(replicas, "replicas"), "replicas");
    CheckThatReplicasFit(ClusterOf(cluster), name, wanted);
    Check(ClusterOf(cluster).Reassign(name, wanted, throttle));
  });
}

slipstream_code slipstream_cluster_elect(slipstream_cluster* cluster, const slipstream_partition* partition,
                                         int32_t election, slipstream_error* error) {
  return Call(error, [&] {
    const bool is_unclean = election == SLIPSTREAM_ELECT_UNCLEAN;
    if (!is_unclean && election != SLIPSTREAM_ELECT_PREFERRED)
      RefuseArgument(absl::StrCat("election is ", election, ", but must be one of SLIPSTREAM_ELECT_*"));
    Check(ClusterOf(cluster).Elect(ReadPartition(partition),
                                   is_unclean ? Cluster::Election::kUnclean : Cluster::Election::kPreferred));
  });
}

slipstream_code slipstream_cluster_adopt(slipstream_cluster* cluster, const slipstream_adoption* adoption,
                                         slipstream_adopted_list** list, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Cluster::Adopted> partitions;
    Check(ClusterOf(cluster).Adopt(ReadAdoption(ReadStruct(adoption, "adoption")), partitions));

    auto owner = std::make_unique<AllocatedList<slipstream_adopted_list, PlainItem<slipstream_adopted>>>();
    for (const Cluster::Adopted& adopted : partitions) {
      slipstream_adopted& shown = owner->Add().shown;
      shown = {.size = sizeof shown,
               .most_complete = adopted.most_complete,
               .log_end = adopted.log_end,
               .partition = ShowPartition(adopted.partition.topic, adopted.partition.index),
               .replicas = ShowIds(adopted.replicas),
               .set_aside = ShowIds(adopted.set_aside)};
      std::ranges::copy(adopted.topic_id, shown.topic_id);
    }
    *list = owner.release()->shown();
  });
}

}  // extern "C"
}  // namespace slipstream::c
