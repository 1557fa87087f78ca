// The functions of slipstream/c/replicas.h.
#include <iterator>
#include <mutex>

#include "embed/c/replicas_handle.h"

namespace slipstream::c {
namespace {

std::unique_ptr<Event> MakeIsrChange(const Replicas::IsrChange& change) {
  struct IsrEvent final : Event {
    IsrEvent() : Event(SLIPSTREAM_EVENT_ISR_CHANGE) {}
    slipstream_isr_change details{};
  };
  auto event = std::make_unique<IsrEvent>();
  event->details = {.size = sizeof(slipstream_isr_change),
                    .partition = ShowPartition(change.partition.topic, change.partition.index),
                    .leader_epoch = change.leader_epoch,
                    .partition_epoch = change.partition_epoch,
                    .isr = ShowIds(change.isr)};
  for (size_t i = 0; i < std::size(event->details.broker_epochs); ++i)
    event->details.broker_epochs[i] = i < change.broker_epochs.size() ? change.broker_epochs[i] : -1;
  std::ranges::copy(change.topic_id, event->details.topic_id);
  event->shown()->isr_change = &event->details;
  return event;
}

std::unique_ptr<Event> MakeTransactionCheck(const Replicas::TransactionCheck& check) {
  struct CheckEvent final : Event {
    CheckEvent() : Event(SLIPSTREAM_EVENT_TRANSACTION_CHECK) {}
    slipstream_transaction_check details{};
    std::string transactional_id;
  };
  auto event = std::make_unique<CheckEvent>();
  event->transactional_id = check.transactional_id;
  event->details = {.size = sizeof(slipstream_transaction_check),
                    .add = check.add ? 1 : 0,
                    .id = check.id,
                    .partition = ShowPartition(check.partition.topic, check.partition.index),
                    .transactional_id = event->transactional_id.c_str(),
                    .producer_id = check.producer_id,
                    .producer_epoch = check.producer_epoch};
  event->shown()->check = &event->details;
  return event;
}

std::unique_ptr<Event> MakeReadable(const std::vector<Replicas::Partition>& partitions) {
  auto event = std::make_unique<Event>(SLIPSTREAM_EVENT_READABLE);
  event->SetPartitions(partitions);
  return event;
}

struct ReplicaItem {
  slipstream_replica shown;
  slipstream_state state;
};

void ShowReplica(const Replicas::Replica& replica, ReplicaItem& item) {
  using Role = Replicas::Replica::Role;
  item.state = ShowState(replica.state);
  item.shown = {.size = sizeof item.shown,
                .role = replica.role == Role::kLeader     ? SLIPSTREAM_ROLE_LEADER
                        : replica.role == Role::kFollower ? SLIPSTREAM_ROLE_FOLLOWER
                                                          : SLIPSTREAM_ROLE_NONE,
                .state = &item.state,
                .log_start = replica.log_start,
                .log_end = replica.log_end,
                .high_watermark = replica.high_watermark,
                .trouble = replica.trouble.data()};
  std::ranges::fill(item.shown.follower_ends, -1);
  for (size_t i = 0; replica.role == Role::kLeader && i < replica.state.replicas.size(); ++i) {
    const int32_t broker = replica.state.replicas[i];
    if (broker == replica.state.leader) item.shown.follower_ends[i] = replica.log_end;
    if (const auto end = replica.followers.find(broker); end != replica.followers.end())
      item.shown.follower_ends[i] = end->second;
  }
}

struct StoredItem {
  slipstream_stored shown;
  std::string log_dir;
  std::vector<slipstream_epoch_start> epoch_starts;
};

void ShowStored(const Replicas::Stored& stored, int32_t broker_id, StoredItem& item) {
  item.log_dir = stored.log_dir.native();
  for (const auto& [epoch, offset] : stored.epoch_starts) item.epoch_starts.push_back({epoch, offset});
  item.shown = {.size = sizeof item.shown,
                .broker_id = broker_id,
                .partition = ShowPartition(stored.partition.topic, stored.partition.index),
                .log_start = stored.log_start,
                .log_end = stored.log_end,
                .high_watermark = stored.high_watermark,
                .bytes = stored.bytes,
                .log_dir = item.log_dir.c_str(),
                .epoch_starts = item.epoch_starts.data(),
                .epoch_start_count = static_cast<uint32_t>(item.epoch_starts.size()),
                .leader_epoch = stored.leader_epoch};
  std::ranges::copy(stored.topic_id, item.shown.topic_id);
}

slipstream_counters ShowCounters(const Replicas::Counters& all) {
  return {.appends = all.appends,
          .appended_bytes = all.appended_bytes,
          .failed_appends = all.failed_appends,
          .reads = all.reads,
          .read_bytes = all.read_bytes,
          .failed_reads = all.failed_reads,
          .replication_bytes_in = all.replication_bytes_in,
          .replication_bytes_out = all.replication_bytes_out,
          .isr_shrinks = all.isr_shrinks,
          .isr_expansions = all.isr_expansions,
          .leaders = all.leaders,
          .followers = all.followers,
          .under_replicated = all.under_replicated,
          .under_min_isr = all.under_min_isr,
          .failed_replicas = all.failed_replicas,
          .follower_lag_max = all.follower_lag_max,
          .waiting_appends = all.waiting_appends,
          .waiting_reads = all.waiting_reads,
          .controller_outages = all.controller_outages,
          .without_controller = all.without_controller};
}

// Replicas that have failed, or were closed meanwhile, return empty lists. A call that changes nothing tells why.
void CheckThatItRuns(slipstream_replicas* replicas) { Check(ReplicasOf(replicas).SetBrokerEpochs({})); }

}  // namespace

Replicas::Options ReadReplicasOptions(const slipstream_replicas_options& given, EventQueue& events) {
  CheckFlags(given.flags, SLIPSTREAM_WITH_TRANSACTIONS | SLIPSTREAM_WITH_READABLE, "options");
  Replicas::Options options{.broker_id = given.broker_id,
                            .cluster_id = ReadText(given.cluster_id, "cluster_id"),
                            .listen = ReadText(given.listen, "listen"),
                            .properties = ReadProperties(given.properties),
                            .own_event_loop = true,
                            .leader_threads = given.leader_threads == 0 ? 1 : given.leader_threads};
  for (const std::string& path : ReadList(&Need(given.log_dirs, "log_dirs"), ',')) options.log_dirs.emplace_back(path);
  options.on_isr_changes = [&events](const std::vector<Replicas::IsrChange>& changes) {
    for (const Replicas::IsrChange& change : changes) events.PushMade([&] { return MakeIsrChange(change); });
  };
  options.on_event = [&events](const Replicas::Event& notice) {
    events.PushMade([&] { return MakeNotice(notice, SLIPSTREAM_ABOUT_OTHER, -1); });
  };
  if ((given.flags & SLIPSTREAM_WITH_READABLE) != 0) options.on_readable = PushReadable(events);
  if ((given.flags & SLIPSTREAM_WITH_TRANSACTIONS) != 0) options.on_transaction_check = PushTransactionChecks(events);
  return options;
}

decltype(Replicas::Options::on_readable) PushReadable(EventQueue& events) {
  return [&events](const std::vector<Replicas::Partition>& partitions) {
    events.PushMade([&] { return MakeReadable(partitions); });
  };
}

decltype(Replicas::Options::on_transaction_check) PushTransactionChecks(EventQueue& events) {
  return [&events](const Replicas::TransactionCheck& check) {
    events.PushMade([&] { return MakeTransactionCheck(check); });
  };
}

extern "C" {

slipstream_code slipstream_replicas_open(const slipstream_replicas_options* options, slipstream_replicas** replicas,
                                         slipstream_error* error) {
  return Call(error, [&] {
    slipstream_replicas*& result = NeedResult(replicas, "replicas");
    const slipstream_replicas_options given = ReadStruct(options, "options");
    auto handle = std::make_unique<slipstream_replicas>();
    Check(Replicas::Open(ReadReplicasOptions(given, handle->events), handle->standalone));
    handle->Attach(*handle->standalone, given.broker_id);
    result = handle.release();
  });
}

slipstream_code slipstream_replicas_adopt_copy(const slipstream_replicas_options* options,
                                               const char* source_cluster_id, slipstream_error* error) {
  return Call(error, [&] {
    const slipstream_replicas_options given = ReadStruct(options, "options");
    Replicas::Options broker{.broker_id = given.broker_id, .cluster_id = ReadText(given.cluster_id, "cluster_id")};
    for (const std::string& path : ReadList(given.log_dirs, ',')) broker.log_dirs.emplace_back(path);
    Check(Replicas::AdoptCopy(broker, ReadText(source_cluster_id, "source_cluster_id")));
  });
}

slipstream_code slipstream_replicas_close(slipstream_replicas* replicas, slipstream_error* error) {
  return Call(error, [&] {
    if (NeedOwn(replicas, "replicas").is_of_node()) RefuseArgument("these replicas are a node's; close that node");
    if (replicas->is_closed.exchange(true)) RefuseClosed();
    Check(replicas->EndAround(
        [&] { return replicas->member ? replicas->member->Close() : replicas->standalone->Close(); }));
  });
}

void slipstream_replicas_free(slipstream_replicas* replicas) {
  if (replicas == nullptr || replicas->process != ::getpid() || replicas->is_of_node()) return;
  replicas->is_closed = true;  // calls with a tag that have not begun end at once
  replicas->tables.CloseAll();
  delete replicas;
}

slipstream_code slipstream_replicas_poll(slipstream_replicas* replicas, slipstream_event** events, size_t capacity,
                                         int32_t timeout_ms, size_t* count, slipstream_error* error) {
  return Call(error, [&] {
    size_t& taken = NeedResult(count, "count");
    NeedOwn(replicas, "replicas").events.Poll(events, capacity, timeout_ms, taken);
  });
}

slipstream_code slipstream_replicas_descriptor(slipstream_replicas* replicas, int* descriptor,
                                               slipstream_error* error) {
  return Call(error, [&] {
    Need(descriptor, "descriptor") = -1;
    *descriptor = NeedOpen(replicas, "replicas").events.descriptor();
  });
}

slipstream_code slipstream_replicas_address(slipstream_replicas* replicas, const char** address,
                                            slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(address, "address");
    *address = NeedOpen(replicas, "replicas").address.c_str();
  });
}

slipstream_code slipstream_replicas_set_broker(slipstream_replicas* replicas, int32_t broker_id, const char* address,
                                               slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).SetBrokers({{broker_id, ReadText(address, "address")}})); });
}

slipstream_code slipstream_replicas_clean_stop_epoch(slipstream_replicas* replicas, int64_t* epoch,
                                                     slipstream_error* error) {
  return Call(error, [&] {
    Need(epoch, "epoch") = -1;
    *epoch = ReplicasOf(replicas).clean_stop_epoch();
  });
}

slipstream_code slipstream_replicas_set_own_epoch(slipstream_replicas* replicas, int64_t epoch,
                                                  slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).SetBrokerEpoch(epoch)); });
}

slipstream_code slipstream_replicas_set_broker_epoch(slipstream_replicas* replicas, int32_t broker_id, int64_t epoch,
                                                     slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).SetBrokerEpochs({{broker_id, epoch}})); });
}

slipstream_code slipstream_replicas_become(slipstream_replicas* replicas, const slipstream_state* states, size_t count,
                                           slipstream_error* results, slipstream_error* error) {
  std::vector<Replicas::Status> statuses;
  slipstream_error whole;
  Call(&whole, [&] {
    Replicas& open = ReplicasOf(replicas);
    std::vector<Replicas::State> read;
    for (const slipstream_state& state : ReadStructs(states, count, "states")) read.push_back(ReadState(state));
    statuses = open.BecomeAll(read);
    for (const Replicas::Status& status : statuses) Check(status);
  });
  for (size_t i = 0; results != nullptr && i < count; ++i) {
    if (i < statuses.size())
      Describe(&results[i], CodeOf(statuses[i].code), statuses[i].kafka_error, statuses[i].message);
    else
      Describe(&results[i], whole.code, whole.kafka_error, whole.message);
  }
  return Describe(error, whole.code, whole.kafka_error, whole.message);
}

slipstream_code slipstream_replicas_stop(slipstream_replicas* replicas, const slipstream_partition* partition,
                                         slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).Stop(ReadPartition(partition))); });
}

slipstream_code slipstream_replicas_delete(slipstream_replicas* replicas, const slipstream_partition* partition,
                                           slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).Delete(ReadPartition(partition))); });
}

slipstream_code slipstream_replicas_remove(slipstream_replicas* replicas, const slipstream_state* state,
                                           slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).Remove(ReadState(ReadStruct(state, "state")))); });
}

slipstream_code slipstream_replicas_configure(slipstream_replicas* replicas, const char* topic, const char* properties,
                                              slipstream_error* error) {
  return Call(error,
              [&] { Check(ReplicasOf(replicas).Configure(ReadText(topic, "topic"), ReadProperties(properties))); });
}

slipstream_code slipstream_replicas_configure_topic(slipstream_replicas* replicas, const char* topic,
                                                    const uint8_t* topic_id, const char* properties,
                                                    slipstream_error* error) {
  return Call(error, [&] {
    Check(ReplicasOf(replicas).ConfigureTopic(ReadText(topic, "topic"), ReadTopicId(topic_id),
                                              ReadProperties(properties)));
  });
}

slipstream_code slipstream_replicas_set_quotas(slipstream_replicas* replicas, int64_t leader, int64_t follower,
                                               slipstream_error* error) {
  return Call(error, [&] { Check(ReplicasOf(replicas).SetQuotas({leader, follower})); });
}

slipstream_code slipstream_replicas_list(slipstream_replicas* replicas, slipstream_replica_list** list,
                                         slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    auto owner = std::make_unique<AllocatedList<slipstream_replica_list, ReplicaItem>>();
    for (const Replicas::Replica& replica : ReplicasOf(replicas).replicas()) ShowReplica(replica, owner->Add());
    CheckThatItRuns(replicas);
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_replicas_stored(slipstream_replicas* replicas, slipstream_stored_list** list,
                                           slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    auto owner = std::make_unique<AllocatedList<slipstream_stored_list, StoredItem>>();
    for (const Replicas::Stored& stored : ReplicasOf(replicas).stored())
      ShowStored(stored, replicas->broker_id, owner->Add());
    CheckThatItRuns(replicas);
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_replicas_unwritable(slipstream_replicas* replicas, slipstream_partition_list** list,
                                               slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(list, "list");
    auto owner = std::make_unique<AllocatedList<slipstream_partition_list, PlainItem<slipstream_partition>>>();
    for (const auto& [topic, index] : ReplicasOf(replicas).unwritable())
      owner->Add().shown = ShowPartition(topic, index);
    *list = owner.release()->shown();
  });
}

slipstream_code slipstream_replicas_counters(slipstream_replicas* replicas, slipstream_counters* counters,
                                             slipstream_error* error) {
  return Call(error, [&] {
    const Replicas::Counters counted = ReplicasOf(replicas).counters();
    CheckThatItRuns(replicas);
    WriteStruct(ShowCounters(counted), counters, "counters");
  });
}

}  // extern "C"
}  // namespace slipstream::c

slipstream::Replicas::Status slipstream_replicas::EndAround(
    const std::function<slipstream::Replicas::Status()>& close) {
  { const std::lock_guard wait(beginning); }
  tables.CloseAll();
  slipstream::Replicas::Status closed = close();
  calls.Finish();
  events.Close();
  return closed;
}
