// The functions of slipstream/c/cluster.h.
#include <absl/strings/str_cat.h>

#include <memory>

#include "embed/c/cluster_types.h"
#include "embed/c/view_handle.h"
#include "slipstream/cluster.h"

struct slipstream_cluster {
  std::unique_ptr<slipstream::controller::Cluster> cluster;
  slipstream_view view;
  const pid_t process = ::getpid();
};

namespace slipstream::c {
namespace {

Cluster& ClusterOf(slipstream_cluster* handle) { return *NeedOwn(handle, "cluster").cluster; }

Cluster::Time ReadTime(int64_t now_ms) {
  constexpr int64_t kMax = int64_t{1} << 42;  // 139 years; twice that still fits into nanoseconds
  if (now_ms < 0 || now_ms > kMax) RefuseArgument(absl::StrCat("now_ms is ", now_ms, ", but must be 0 to ", kMax));
  return Cluster::Time(std::chrono::milliseconds(now_ms));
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

slipstream_code slipstream_cluster_on_port_refuses(slipstream_cluster* cluster, int32_t broker_id, bool was_open,
                                                   slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).OnPortRefuses(broker_id, was_open)); });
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
    Check(ClusterOf(cluster).AlterTopic(ReadText(topic, "topic"), ReadSettingChanges(settings, setting_count)));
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
    Check(ClusterOf(cluster).Reassign(name, ReadNewReplicas(ClusterOf(cluster), name, replicas), throttle));
  });
}

slipstream_code slipstream_cluster_elect(slipstream_cluster* cluster, const slipstream_partition* partition,
                                         int32_t election, slipstream_error* error) {
  return Call(error, [&] { Check(ClusterOf(cluster).Elect(ReadPartition(partition), ReadElection(election))); });
}

slipstream_code slipstream_cluster_adopt(slipstream_cluster* cluster, const slipstream_adoption* adoption,
                                         slipstream_adopted_list** list, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Cluster::Adopted> partitions;
    Check(ClusterOf(cluster).Adopt(ReadAdoption(ReadStruct(adoption, "adoption")), partitions));
    *list = ShowAdopted(partitions);
  });
}

}  // extern "C"
}  // namespace slipstream::c
