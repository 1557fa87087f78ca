// A producer's talk with the cluster beside its records: metadata of the topics, and ids for idempotent producers.
#pragma once

#include <functional>
#include <memory>

#include "session/client/cluster_client.h"
#include "session/producer/producer_config.h"
#include "session/producer/producer_topics.h"

namespace slipstream {

// Used on the producer's thread.
class ProducerCluster {
 public:
  class Events {
   public:
    virtual ~Events() = default;
    virtual void OnMetadata(const ClusterMetadata& metadata) = 0;
    virtual void OnProducerId(int64_t producer_id, int16_t producer_epoch) = 0;
    virtual void OnNoProducerId(const absl::Status& why) = 0;  // this producer may not have one
  };

  ProducerCluster(asio::io_context& io, const ProducerConfig& config, ProducerTopics& topics, Events& events);

  // Fetches metadata from time to time, and what is needed at once; again and again until it has it.
  asio::awaitable<void> Run();
  void NeedMetadata();
  void OnNewTopic();  // like NeedMetadata, but without a pause
  void NeedProducerId();
  void Close();  // ends Run

 private:
  asio::awaitable<absl::Status> Refresh();
  asio::awaitable<absl::Status> FetchProducerId();
  void Report(const absl::Status& outcome);

  const ProducerConfig& config_;
  ProducerTopics& topics_;
  Events& events_;
  ClusterClient cluster_;
  InterruptibleSleep sleep_;
  bool metadata_needed_ = true, producer_id_needed_ = false;
  bool new_topic_ = false;
  bool idle_ = false;     // sleeps until something is needed
  absl::Status missing_;  // a topic that the cluster does not have
  bool closed_ = false;
  std::string reported_;  // the trouble told last
};

}  // namespace slipstream
