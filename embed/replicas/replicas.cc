// The public functions: no exception leaves them.
#include "slipstream/replicas.h"

#include <exception>
#include <set>
#include <type_traits>
#include <utility>

#include "embed/replicas/conversions.h"
#include "embed/replicas/engine.h"
#include "log/clock.h"
#include "log/record_batch_writer.h"

namespace slipstream {
namespace {

using Status = Replicas::Status;

// Such as that there is no memory, or no thread. The result is then an error, or an empty list.
template <typename Work, typename Result = std::invoke_result_t<Work>>
Result WithoutExceptions(const Work& work) {
  try {
    return work();
  } catch (const std::exception& thrown) {
    if constexpr (std::is_same_v<Result, Status>) return {Replicas::Code::kFailed, thrown.what()};
    return {};
  }
}

}  // namespace

Status Replicas::Open(const Options& options, std::unique_ptr<Replicas>& replicas) {
  return WithoutExceptions([&] {
    absl::StatusOr<ReplicasSettings> settings = ReadSettings(options);
    if (!settings.ok()) return ToStatus(settings.status());
    auto engine = std::make_unique<Engine>(*std::move(settings), options);
    if (const absl::Status opened = engine->Open(); !opened.ok()) return ToStatus(opened);
    replicas.reset(new Replicas(std::move(engine)));
    return Status();
  });
}

Replicas::Replicas(std::unique_ptr<Engine> engine) : engine_(std::move(engine)) {}
Replicas::~Replicas() = default;

std::string Replicas::address() const { return engine_->address(); }

Status Replicas::SetBrokers(const std::map<int32_t, std::string>& addresses) {
  return WithoutExceptions([&] {
    MetadataDelta delta;
    for (const auto& [broker, address] : addresses) {
      const absl::StatusOr<Endpoint> endpoint = ParseEndpoint(address);
      if (!endpoint.ok()) return ToStatus(endpoint.status());
      delta.brokers[BrokerId{broker}] = *endpoint;
    }
    return ToStatus(engine_->Apply(std::move(delta)).status());
  });
}

int64_t Replicas::clean_stop_epoch() const { return engine_->clean_stop_epoch(); }

Status Replicas::SetBrokerEpoch(int64_t epoch) {
  return WithoutExceptions([&] { return engine_->SetBrokerEpoch(epoch); });
}

Status Replicas::SetBrokerEpochs(const std::map<int32_t, int64_t>& epochs) {
  return WithoutExceptions([&] { return ToStatus(engine_->SetBrokerEpochs(epochs)); });
}

Status Replicas::Become(const State& state) { return BecomeAll({state}).front(); }

std::vector<Status> Replicas::BecomeAll(const std::vector<State>& states) {
  std::vector<Status> results(states.size());
  const Status whole = WithoutExceptions([&] {
    MetadataDelta delta;
    std::vector<size_t> places;  // of the delta's partitions in `states`
    std::set<Partition> named;   // in the delta, each once
    const auto apply = [&] {
      const absl::StatusOr<DeltaResult> applied = engine_->Apply(std::exchange(delta, {}));
      for (size_t i = 0; i < places.size(); ++i)
        results[places[i]] = applied.ok() ? ToStatus(applied->changed[i], ToTopicPartition(states[places[i]].partition))
                                          : ToStatus(applied.status());
      places.clear();
      named.clear();
    };
    for (size_t i = 0; i < states.size(); ++i) {
      if (!named.insert(states[i].partition).second) {
        apply();
        named.insert(states[i].partition);
      }
      absl::StatusOr<AssignedPartition> state = ToAssigned(states[i]);
      results[i] = ToStatus(state.status());
      if (!state.ok()) continue;
      delta.changed.push_back(*std::move(state));
      places.push_back(i);
    }
    apply();
    return Status();
  });
  if (!whole.ok()) results.assign(states.size(), whole);
  return results;
}

Status Replicas::StopOne(const Partition& partition, bool delete_log) {
  return WithoutExceptions([&] {
    const TopicPartition name = ToTopicPartition(partition);
    MetadataDelta delta;
    delta.stopped.push_back({name, LeaderEpoch{-1}, delete_log});
    const absl::StatusOr<DeltaResult> applied = engine_->Apply(std::move(delta));
    return applied.ok() ? ToStatus(applied->stopped.front(), name) : ToStatus(applied.status());
  });
}

Status Replicas::Stop(const Partition& partition) { return StopOne(partition, /*delete_log=*/false); }
Status Replicas::Delete(const Partition& partition) { return StopOne(partition, /*delete_log=*/true); }

Status Replicas::Append(const Partition& partition, std::span<std::byte> batch, Acks acks,
                        std::chrono::milliseconds timeout, int64_t& offset) {
  return WithoutExceptions([&] { return engine_->Append(ToTopicPartition(partition), batch, acks, timeout, offset); });
}

void Replicas::Append(const Partition& partition, std::span<std::byte> batch, Acks acks,
                      std::chrono::milliseconds timeout,
                      std::function<void(const Status& status, int64_t offset)> done) {
  engine_->Append(ToTopicPartition(partition), batch, acks, timeout, std::move(done));
}

Status Replicas::Read(const Partition& partition, int64_t offset, size_t bytes_max, Records& records) const {
  return WithoutExceptions(
      [&] { return ToStatus(engine_->Read(ToTopicPartition(partition), Offset{offset}, bytes_max, records)); });
}

void Replicas::Read(const Partition& partition, int64_t offset, size_t bytes_min, size_t bytes_max,
                    std::chrono::milliseconds wait,
                    std::function<void(const Status& status, Records& records)> done) const {
  engine_->Read(ToTopicPartition(partition), Offset{offset}, bytes_min, bytes_max, wait, std::move(done));
}

Status Replicas::FindOffset(const Partition& partition, int64_t timestamp, int64_t& offset) const {
  return WithoutExceptions(
      [&] { return ToStatus(engine_->FindOffset(ToTopicPartition(partition), Timestamp{timestamp}, offset)); });
}

Status Replicas::Configure(const std::string& topic, const std::map<std::string, std::string>& properties) {
  return WithoutExceptions(
      [&] { return ToStatus(engine_->Configure(topic, TopicSettings(properties.begin(), properties.end()))); });
}

Status Replicas::DeleteRecords(const Partition& partition, int64_t offset) {
  return WithoutExceptions([&] { return engine_->DeleteRecords(ToTopicPartition(partition), Offset{offset}); });
}

std::vector<Replicas::Stored> Replicas::stored() const {
  return WithoutExceptions([&] { return engine_->StoredPartitions(); });
}

std::vector<Replicas::Replica> Replicas::replicas() const {
  return WithoutExceptions([&] { return engine_->Describe(); });
}

std::vector<std::byte> Replicas::MakeBatch(const std::vector<Record>& records) {
  const auto bytes = [](const std::optional<std::string>& text) -> std::optional<ByteSpan> {
    if (!text) return std::nullopt;
    return std::as_bytes(std::span(*text));
  };
  const auto now = std::chrono::ceil<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch());
  if (records.empty()) return {};
  RecordBatchWriter writer({});
  for (const Record& record : records)
    writer.Append({.timestamp = Timestamp{record.timestamp < 0 ? now.count() : record.timestamp},
                   .key = bytes(record.key),
                   .value = bytes(record.value)});
  absl::StatusOr<std::vector<std::byte>> batch = std::move(writer).Finish();
  return batch.ok() ? *std::move(batch) : std::vector<std::byte>();
}

Status Replicas::Close() {
  return WithoutExceptions([&] { return ToStatus(engine_->Close()); });
}

}  // namespace slipstream
