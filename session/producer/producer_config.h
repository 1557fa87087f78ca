// A producer's settings, by the names that Kafka's Java producer has for them, and with its defaults.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "log/record/record_batch.h"
#include "session/client/client_config.h"
#include "session/endpoint.h"
#include "session/producer/interceptors.h"

namespace slipstream {

struct ProducerConfig {
  std::vector<Endpoint> bootstrap;  // bootstrap.servers
  ClientConfig client;              // client.id, request.timeout.ms, reconnect.backoff.ms, metadata.max.age.ms ...

  int16_t acks = -1;                       // 0, 1, or -1 for all in-sync replicas
  std::optional<bool> enable_idempotence;  // nullopt: if acks, retries and requests in flight allow it
  int32_t max_in_flight_requests = 5;      // max.in.flight.requests.per.connection
  int32_t retries = std::numeric_limits<int32_t>::max();
  std::chrono::milliseconds retry_backoff{100};
  std::chrono::milliseconds retry_backoff_max{1'000};
  std::chrono::milliseconds delivery_timeout{120'000};  // from the first record of a batch to its failure
  std::chrono::milliseconds linger{5};                  // a batch that is not full waits this long for more records
  std::chrono::milliseconds max_block{60'000};          // Send waits this long for metadata and memory together
  int32_t batch_size = 16'384;                          // bytes before compression
  // Above batch_size: the batches of a partition grow up to this while they fill faster than `linger`. Only with
  // idempotence, which keeps the order when a batch is too large for its topic and is split.
  int32_t grown_batch_size = 0;
  int64_t buffer_memory = 32 << 20;
  int32_t max_request_size = 1 << 20;  // a record must fit
  Compression compression = Compression::kNone;
  bool partitioner_ignore_keys = false;

  std::optional<std::string> transactional_id;
  std::chrono::milliseconds transaction_timeout{60'000};

  std::vector<std::shared_ptr<ProducerInterceptor>> interceptors;
  // Called for failures that the producer survives: a broker that does not respond, an exception of an interceptor. On
  // any thread.
  TroubleSink on_trouble;

  bool idempotent() const;
  // Names the setting, its value and the bound.
  absl::Status Validate() const;
};

}  // namespace slipstream
