// Precompiled for the code that uses the engine, and for tests. These headers instantiate hundreds of containers, which
// takes longer than reading them.
#include "broker/broker.h"
#include "cmake/precompiled_base.h"
#include "fetcher/client/consumer.h"
#include "fetcher/source/subscription.h"
#include "session/admin/admin.h"
#include "session/client/reopening_connection.h"
