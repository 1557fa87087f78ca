#include "session/wire/messages/describe_share_group_offsets.h"

#include "session/wire/codec_inl.h"

SLIP_INSTANTIATE_REQUEST(slipstream::DescribeShareGroupOffsetsRequest);
SLIP_INSTANTIATE_RESPONSE(slipstream::DescribeShareGroupOffsetsResponse);
