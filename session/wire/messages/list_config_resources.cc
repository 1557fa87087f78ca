#include "session/wire/messages/list_config_resources.h"

#include "session/wire/codec_inl.h"

SLIP_INSTANTIATE_REQUEST(slipstream::ListConfigResourcesRequest);
SLIP_INSTANTIATE_RESPONSE(slipstream::ListConfigResourcesResponse);
