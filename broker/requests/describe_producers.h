// Responds to DescribeProducers, with which `kafka-transactions` finds transactions that nobody ends.
#pragma once

#include "broker/topic_catalog.h"
#include "session/wire/messages/describe_producers.h"

namespace slipstream {

// Only for partitions that this broker leads. The others get the error that sends the client to their leader.
void DescribeProducers(const TopicCatalog& catalog, const DescribeProducersRequest& request,
                       DescribeProducersResponse& response);

}  // namespace slipstream
