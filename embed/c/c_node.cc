// The functions of slipstream/c/node.h that open, administer and watch a node.
#include <mutex>
#include <utility>

#include "embed/c/cluster_types.h"
#include "embed/c/node_handle.h"
#include "embed/c/table_handles.h"

namespace slipstream::c {
namespace {

std::string TextOrEmpty(const char* text) { return text == nullptr ? "" : text; }

Node::Tls ReadTls(const slipstream_tls& tls) {
  return {TextOrEmpty(tls.ca), TextOrEmpty(tls.certificate), TextOrEmpty(tls.key)};
}

Node::Options ReadNodeOptions(const slipstream_node_options& given) {
  CheckFlags(given.flags, SLIPSTREAM_ON_ROCKSDB | uint32_t{SLIPSTREAM_WITH_NOTICES | SLIPSTREAM_WITH_REPLICAS},
             "options");
  Node::Options options{.id = given.id,
                        .directory = ReadText(given.directory, "directory"),
                        .listen = TextOrEmpty(given.listen),
                        .tls = ReadTls(given.tls),
                        .etcd = {ReadList(given.etcd, ','), ReadTls(given.etcd_tls), TextOrEmpty(given.etcd_user),
                                 TextOrEmpty(given.etcd_password)},
                        .controller = TextOrEmpty(given.controller),
                        .properties = ReadProperties(given.properties),
                        .client_address = TextOrEmpty(given.client_address),
                        .rack = TextOrEmpty(given.rack)};
  if (!TextOrEmpty(given.cluster_id).empty()) options.cluster_id = given.cluster_id;
  if (given.session_timeout_ms != 0)
    options.session_timeout = ReadDuration(given.session_timeout_ms, "session_timeout_ms");
  if ((given.flags & SLIPSTREAM_ON_ROCKSDB) != 0) options.table_backend = TableHandles().RocksDb(given.cache_bytes);
  return options;
}

Node::Status CloseNode(SharedNode& shared) {
  {
    const std::lock_guard guard(shared.beginning);
    shared.is_closed = true;
  }
  const auto close = [&] { return shared.node->Close(); };
  const bool ends_replicas = shared.replicas != nullptr && !shared.replicas->is_closed.exchange(true);
  Node::Status closed = ends_replicas ? shared.replicas->EndAround(close) : close();
  shared.events.Close();
  return closed;
}

// `change(node, timeout)` returns a Status.
slipstream_code ChangeCluster(slipstream_node* node, int32_t timeout_ms, slipstream_error* error, const auto& change) {
  return Call(error, [&] { Check(change(*NeedNode(node).node, ReadTimeout(timeout_ms))); });
}

}  // namespace

extern "C" {

slipstream_code slipstream_node_open(const slipstream_node_options* options, slipstream_node** node,
                                     slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(node, "node");
    const slipstream_node_options given = ReadStruct(options, "options");
    Node::Options read = ReadNodeOptions(given);
    auto handle = std::make_unique<slipstream_node>();
    if ((given.flags & SLIPSTREAM_WITH_NOTICES) != 0)
      read.on_event = [&events = handle->shared->events](const Replicas::Event& event) {
        events.PushMade([&] { return MakeNotice(event, SLIPSTREAM_ABOUT_OTHER, -1); });
      };
    std::unique_ptr<slipstream_replicas>& replicas = handle->shared->replicas;
    if ((given.flags & SLIPSTREAM_WITH_REPLICAS) != 0) {
      replicas = std::make_unique<slipstream_replicas>();
      read.on_readable = PushReadable(replicas->events);
      read.on_transaction_check = PushTransactionChecks(replicas->events);
      read.on_change = PushChanges(replicas->events);
    }

    Check(Node::Open(read, handle->shared->node));
    if (replicas != nullptr) replicas->Attach(handle->shared->node->replicas(), read.id);
    handle->view.source = &handle->shared->node->cluster();
    *node = handle.release();
  });
}

slipstream_code slipstream_node_move_to_etcd(const slipstream_node_options* options, slipstream_error* error) {
  return Call(error, [&] { Check(Node::MoveToEtcd(ReadNodeOptions(ReadStruct(options, "options")))); });
}

slipstream_code slipstream_node_close(slipstream_node* node, slipstream_error* error) {
  return Call(error, [&] { Check(CloseNode(NeedOwn(Need(node, "node").shared.get(), "node"))); });
}

void slipstream_node_free(slipstream_node* node) {
  if (node == nullptr || node->shared->process != ::getpid()) return;
  (void)CloseNode(*node->shared);
  delete node;
}

slipstream_code slipstream_node_poll(slipstream_node* node, slipstream_event** events, size_t capacity,
                                     int32_t timeout_ms, size_t* count, slipstream_error* error) {
  return Call(error, [&] {
    size_t& taken = NeedResult(count, "count");
    NeedOwn(Need(node, "node").shared.get(), "node").events.Poll(events, capacity, timeout_ms, taken);
  });
}

slipstream_code slipstream_node_descriptor(slipstream_node* node, int* descriptor, slipstream_error* error) {
  return Call(error, [&] {
    Need(descriptor, "descriptor") = -1;
    *descriptor = NeedNode(node).events.descriptor();
  });
}

slipstream_code slipstream_node_create_log(slipstream_node* node, const char* name, int32_t timeout_ms,
                                           slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error,
                       [&](Node& open, auto timeout) { return open.CreateLog(ReadText(name, "name"), timeout); });
}

slipstream_code slipstream_node_create_table(slipstream_node* node, const char* name, int32_t timeout_ms,
                                             slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error,
                       [&](Node& open, auto timeout) { return open.CreateTable(ReadText(name, "name"), timeout); });
}

slipstream_code slipstream_node_create_topic(slipstream_node* node, const slipstream_new_topic* topic,
                                             int32_t timeout_ms, slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error, [&](Node& open, auto timeout) {
    return open.CreateTopic(ReadNewTopic(ReadStruct(topic, "topic")), timeout);
  });
}

slipstream_code slipstream_node_alter_topic(slipstream_node* node, const char* topic,
                                            const slipstream_setting* settings, size_t setting_count,
                                            int32_t timeout_ms, slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error, [&](Node& open, auto timeout) {
    return open.AlterTopic(ReadText(topic, "topic"), ReadSettingChanges(settings, setting_count), timeout);
  });
}

slipstream_code slipstream_node_widen_topic(slipstream_node* node, const char* topic, int32_t partitions,
                                            int32_t timeout_ms, slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error, [&](Node& open, auto timeout) {
    return open.WidenTopic(ReadText(topic, "topic"), partitions, timeout);
  });
}

slipstream_code slipstream_node_delete_topic(slipstream_node* node, const char* topic, int32_t timeout_ms,
                                             slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error,
                       [&](Node& open, auto timeout) { return open.DeleteTopic(ReadText(topic, "topic"), timeout); });
}

slipstream_code slipstream_node_reassign(slipstream_node* node, const slipstream_partition* partition,
                                         const slipstream_ids* replicas, int64_t throttle, int32_t timeout_ms,
                                         slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error, [&](Node& open, auto timeout) {
    const Replicas::Partition name = ReadPartition(partition);
    return open.Reassign(name, ReadNewReplicas(open.cluster(), name, replicas), throttle, timeout);
  });
}

slipstream_code slipstream_node_elect(slipstream_node* node, const slipstream_partition* partition, int32_t election,
                                      int32_t timeout_ms, slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error, [&](Node& open, auto timeout) {
    return open.Elect(ReadPartition(partition), ReadElection(election), timeout);
  });
}

slipstream_code slipstream_node_adopt(slipstream_node* node, const slipstream_adoption* adoption, int32_t timeout_ms,
                                      slipstream_adopted_list** list, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    std::vector<Node::Cluster::Adopted> partitions;
    Check(NeedNode(node).node->Adopt(ReadAdoption(ReadStruct(adoption, "adoption")), partitions,
                                     ReadTimeout(timeout_ms)));
    *list = ShowAdopted(partitions);
  });
}

slipstream_code slipstream_node_replace(slipstream_node* node, int32_t old_id, int32_t new_id, int32_t timeout_ms,
                                        slipstream_error* error) {
  return ChangeCluster(node, timeout_ms, error,
                       [&](Node& open, auto timeout) { return open.Replace(old_id, new_id, timeout); });
}

slipstream_code slipstream_node_health(slipstream_node* node, slipstream_health** health, slipstream_error* error) {
  struct ShownHealth final : Allocated<slipstream_health> {
    Node::Health health;
    std::vector<const char*> problems;
  };
  return Call(error, [&] {
    NeedResult(health, "health");
    auto owner = std::make_unique<ShownHealth>();
    const Node::Health& now = owner->health = NeedNode(node).node->health();
    for (const std::string& problem : now.problems) owner->problems.push_back(problem.c_str());
    *owner->shown() = {.size = sizeof(slipstream_health),
                       .is_ready = now.is_ready ? 1 : 0,
                       .may_restart = now.may_restart ? 1 : 0,
                       .controller = now.controller,
                       .essential_node = now.essential_node,
                       .problem_count = static_cast<uint32_t>(owner->problems.size()),
                       .problems = owner->problems.data()};
    *health = owner.release()->shown();
  });
}

slipstream_code slipstream_node_metrics(slipstream_node* node, slipstream_bytes** text, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(text, "text");
    *text = ShowValue(NeedNode(node).node->Metrics());
  });
}

slipstream_code slipstream_node_view(slipstream_node* node, const slipstream_view** view, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(view, "view");
    NeedNode(node);
    *view = &node->view;
  });
}

slipstream_code slipstream_node_replicas(slipstream_node* node, slipstream_replicas** replicas,
                                         slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(replicas, "replicas");
    *replicas = NeedNode(node).replicas.get();
    if (*replicas == nullptr) RefuseArgument("the node was opened without SLIPSTREAM_WITH_REPLICAS");
  });
}

}  // extern "C"
}  // namespace slipstream::c
