#include "session/wire/messages/describe_topic_partitions.h"

#include "session/wire/codec_inl.h"

SLIP_INSTANTIATE_REQUEST(slipstream::DescribeTopicPartitionsRequest);
SLIP_INSTANTIATE_RESPONSE(slipstream::DescribeTopicPartitionsResponse);
