// Deletes the oldest records of partitions for clients.
#pragma once

#include "broker/partition/delayed_operation.h"
#include "broker/topic_catalog.h"
#include "log/base/asio.h"
#include "session/wire/messages/delete_records.h"

namespace slipstream {

// Which followers must have stored the new log start offset for a success. The ISR must also have min.insync.replicas
// members, since replicas outside a smaller one may still lead.
enum class DeletionWait {
  kLiveReplicas,  // the ISR, and all others that are alive
  kIsr,           // for a broker that does not know who is alive
};

// Returns once this broker has stored the new log start offsets, and then waits for the followers until the request's
// timeout.
asio::awaitable<void> HandleDeleteRecords(const DeleteRecordsRequest& request, TopicCatalog& catalog,
                                          DelayedOperations& delayed, WaitingClient& client,
                                          DeleteRecordsResponse& response,
                                          DeletionWait wait = DeletionWait::kLiveReplicas);

}  // namespace slipstream
