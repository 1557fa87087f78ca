// The embedder's calls that need the leader of a partition, except appends. Each becomes a request for the handler that
// serves Kafka's clients in `join`. Used on a shard's thread.
#pragma once

#include <chrono>
#include <vector>

#include "broker/broker.h"
#include "broker/partition/leadership_proof.h"
#include "slipstream/replicas.h"

namespace slipstream {

// Translates the error of a handler. The catalog has only what this broker leads, so a partition that it lacks has just
// got another leader.
Replicas::Status OfHandler(KafkaError error, const TopicPartition& partition, absl::string_view detail = "");
Replicas::Status WrongRequest(const TopicPartition& partition, absl::string_view why,
                              KafkaError error = KafkaError::kInvalidRequest);

// The calls mean what those of Replicas do. Their arguments outlive them.
class LedRequests {
 public:
  using Status = Replicas::Status;

  // All outlive this.
  LedRequests(Broker& broker, const ReplicaManager& replicas, IoQueue& queue)
      : broker_(broker), replicas_(replicas), queue_(queue) {}

  KafkaError CheckThatItLeads(const TopicPartition& partition, LeaderEpoch epoch = {},
                              const Replicas::TopicId& topic_id = {}) const;
  // For a Table. Begins again if this broker leads in the next leader epoch too.
  asio::awaitable<Status> ProveLeadership(const TopicPartition& partition, LeadershipProof& proof);
  asio::awaitable<Status> WriteMarker(const Replicas::Marker& marker);
  asio::awaitable<Status> DeleteRecords(const TopicPartition& partition, Offset offset,
                                        std::chrono::milliseconds timeout, int64_t& low_watermark);
  Status ListProducers(const TopicPartition& partition, std::vector<Replicas::ActiveProducer>& producers) const;
  asio::awaitable<Status> ListOffset(const Replicas::OffsetRequest& request, Replicas::ListedOffset& listed) const;
  Status FindEpochEnd(const TopicPartition& partition, LeaderEpoch epoch, LeaderEpoch current,
                      Replicas::EpochEnd& end) const;

 private:
  Broker& broker_;
  const ReplicaManager& replicas_;
  IoQueue& queue_;
};

}  // namespace slipstream
