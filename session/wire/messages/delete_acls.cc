#include "session/wire/messages/delete_acls.h"

#include "session/wire/codec_inl.h"

SLIP_INSTANTIATE_REQUEST(slipstream::DeleteAclsRequest);
SLIP_INSTANTIATE_RESPONSE(slipstream::DeleteAclsResponse);
