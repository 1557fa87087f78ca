// The public functions: each converts its arguments, and calls ClusterCore under the lock.
#include "slipstream/cluster.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "controller/embedded/cluster_core.h"
#include "controller/embedded/encoding.h"
#include "embed/replicas/cluster/view_source.h"
#include "embed/replicas/conversions.h"
#include "embed/replicas/without_exceptions.h"
#include "log/base/status.h"

namespace slipstream {

static_assert(controller::View::kMessageBytesMax == embedded::kFrameBytesMax);

struct ClusterEngine : ViewSource {
  // An exception may leave half a decision behind. That must never be stored, so all later calls fail.
  Replicas::Status Call(const auto& work) {
    return WithoutExceptions([&] {
      const std::lock_guard guard(mutex);
      if (std::exchange(is_broken, true))
        return ToStatus(absl::InternalError("an earlier call has failed; load the cluster again"));
      Replicas::Status status = work(*core);
      is_broken = false;
      return status;
    });
  }

  std::unique_ptr<embedded::ClusterCore> core;
  bool is_broken = false;
};

namespace controller {
namespace {

using embedded::ClusterCore;

Replicas::Code CodeOfRefusal(KafkaError error) {
  switch (error) {
    case KafkaError::kUnknownTopicOrPartition: return Replicas::Code::kNotFound;
    case KafkaError::kInconsistentTopicId:
    case KafkaError::kTopicAlreadyExists: return Replicas::Code::kRefused;
    case KafkaError::kElectionNotNeeded:
    case KafkaError::kNoReassignmentInProgress: return Replicas::Code::kStale;
    case KafkaError::kRequestTimedOut:
    case KafkaError::kPreferredLeaderNotAvailable:
    case KafkaError::kEligibleLeadersNotAvailable: return Replicas::Code::kUnavailable;
    default: return Replicas::Code::kInvalidArgument;
  }
}

View::Status StatusOfDecision(const std::string& subject, const ApiError& error) {
  if (error.ok()) return {};
  return MakeStatus(CodeOfRefusal(error.code), error.code, absl::StrCat(subject, ": ", error.message));
}

TopicSettings ToTopicSettings(const View::Settings& settings) { return {settings.begin(), settings.end()}; }

std::vector<Cluster::Adopted> ToAdopted(const AdoptionPlan& plan) {
  std::map<TopicPartition, std::vector<int32_t>> set_aside;
  for (const auto& [broker, named] : plan.adoption.brokers)
    for (const TopicPartition& stray : named.strays) set_aside[stray].push_back(broker.value);

  std::vector<Cluster::Adopted> all;
  for (const auto& [name, partition] : plan.partitions) {
    const std::vector<BrokerId>& best = partition.leadership.last_eligible;
    all.push_back({.partition = {name.topic, name.partition},
                   .topic_id = ToTopicId(plan.topics.at(name.topic).id),
                   .replicas = FromIds(partition.replicas),
                   .most_complete = best.empty() ? -1 : best.front().value,
                   .log_end = partition.end.value,
                   .set_aside = set_aside[name]});
  }
  return all;
}

}  // namespace

View::Status Cluster::Load(const Options& options, const std::vector<Bytes>& pieces,
                           std::unique_ptr<Cluster>& cluster) {
  return WithoutExceptions([&] {
    const absl::StatusOr<TopicConfig> defaults =
        ApplyTopicSettings(ToTopicSettings(options.topic_defaults), SafeTopicDefaults());
    if (!defaults.ok()) return ToStatus(Annotate(defaults.status(), "topic_defaults"), KafkaError::kInvalidConfig);

    std::vector<absl::string_view> texts;
    for (const Bytes& piece : pieces) texts.push_back(AsText(piece));
    embedded::ClusterConfig config{options.cluster_id, options.session_timeout, *defaults, options.piece_bytes_max};
    config.has_written_min_isr = options.topic_defaults.contains("min.insync.replicas");
    auto core = ClusterCore::Load(std::move(config), texts);
    if (!core.ok()) return ToStatus(core.status());

    auto engine = std::make_unique<ClusterEngine>();
    engine->core = *std::move(core);
    engine->image = &engine->core->image();
    engine->unfit = &engine->core->unfit();
    engine->topic_defaults = *defaults;
    cluster.reset(new Cluster(std::move(engine)));
    return Status();
  });
}

Cluster::Cluster(std::unique_ptr<ClusterEngine> engine) : View(*engine), engine_(std::move(engine)) {}
Cluster::~Cluster() = default;

View::Status Cluster::OnReport(uint64_t peer, std::span<const std::byte> report) {
  return engine_->Call([&](ClusterCore& core) { return ToStatus(core.OnReport(peer, AsText(report))); });
}

View::Status Cluster::OnPortRefuses(int32_t broker, bool was_open) {
  return engine_->Call([&](ClusterCore& core) {
    core.OnPortRefuses(BrokerId{broker}, was_open);
    return Status();
  });
}

View::Status Cluster::CreateTopic(const NewTopic& topic) {
  return engine_->Call([&](ClusterCore& core) {
    WantedTopic wanted{topic.name, topic.partitions, topic.replication_factor, ToTopicSettings(topic.settings)};
    for (const std::vector<int32_t>& replicas : topic.replicas) wanted.replicas.push_back(ToIds(replicas));
    const PartitionPlan plan = core.CreateTopic(wanted, topic.validate_only);
    Status status = StatusOfDecision(topic.name, plan.error);
    if (plan.lacks_brokers) status.code = Replicas::Code::kUnavailable;
    return status;
  });
}

View::Status Cluster::AlterTopic(const std::string& topic, const SettingChanges& changes) {
  return engine_->Call([&](ClusterCore& core) { return StatusOfDecision(topic, core.AlterTopic(topic, changes)); });
}

View::Status Cluster::WidenTopic(const std::string& topic, int32_t partitions) {
  return engine_->Call([&](ClusterCore& core) { return StatusOfDecision(topic, core.WidenTopic(topic, partitions)); });
}

View::Status Cluster::DeleteTopic(const std::string& topic) {
  return engine_->Call([&](ClusterCore& core) { return StatusOfDecision(topic, core.DeleteTopic(topic)); });
}

View::Status Cluster::Reassign(const Replicas::Partition& partition, const std::vector<int32_t>& replicas,
                               int64_t throttle) {
  return engine_->Call([&](ClusterCore& core) {
    const TopicPartition name = ToTopicPartition(partition);
    return StatusOfDecision(name.ToString(), core.Reassign(name, ToIds(replicas), throttle));
  });
}

View::Status Cluster::Elect(const Replicas::Partition& partition, Election election) {
  return engine_->Call([&](ClusterCore& core) {
    const TopicPartition name = ToTopicPartition(partition);
    const auto kind =
        election == Election::kUnclean ? slipstream::Election::kUnclean : slipstream::Election::kPreferred;
    return StatusOfDecision(name.ToString(), core.Elect(name, kind));
  });
}

View::Status Cluster::Adopt(const Adoption& adoption, std::vector<Adopted>& partitions) {
  return engine_->Call([&](ClusterCore& core) {
    WantedAdoption wanted{.brokers = ToIds(adoption.brokers), .validate_only = adoption.validate_only};
    for (const auto& [topic, broker] : adoption.topics_from) wanted.topics_from[topic] = BrokerId{broker};

    const AdoptionPlan plan = core.Adopt(std::move(wanted));
    if (plan.error.ok()) partitions = ToAdopted(plan);
    return StatusOfDecision("the logs are not adopted", plan.error);
  });
}

View::Status Cluster::TakeChange(Time now, std::vector<Piece>& pieces) {
  return engine_->Call([&](ClusterCore& core) {
    if (core.is_storing()) return ToStatus(absl::FailedPreconditionError("call OnStored before the next TakeChange"));
    pieces.clear();
    for (const embedded::Piece& piece : core.TakeChange(now))
      pieces.push_back({piece.number, CopyBytes(piece.bytes), piece.keep_from});
    return Status();
  });
}

View::Status Cluster::OnStored(Time now, std::vector<Reply>& replies) {
  return engine_->Call([&](ClusterCore& core) {
    if (!core.is_storing()) return ToStatus(absl::FailedPreconditionError("call TakeChange before OnStored"));
    replies.clear();
    for (const embedded::AddressedReply& reply : core.OnStored(now))
      replies.push_back({reply.peer, reply.broker.value, CopyBytes(reply.bytes)});
    return Status();
  });
}

std::vector<std::string> Cluster::TakeNotices() {
  const std::lock_guard guard(engine_->mutex);
  return WithoutExceptions([&] { return engine_->core->TakeNotices(); });
}

bool Cluster::IsApplied(int64_t version) const {
  const std::lock_guard guard(engine_->mutex);
  return !engine_->is_broken && engine_->core->IsApplied(version);
}

}  // namespace controller
}  // namespace slipstream
