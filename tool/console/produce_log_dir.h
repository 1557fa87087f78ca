// `slipstream produce --from-log-dir`: writes the records of a log dir to the topics of the same names, such as those
// that `mirror --start-at common-end` has kept after a failover.
#pragma once

#include <absl/status/status.h>

#include "tool/console/produce_settings.h"

namespace slipstream {

// Writes each record to its own partition, with its key, headers and timestamp, and leaves out aborted transactions. A
// file in the log dir says how far it has come in this cluster, so a further run writes only the rest.
// kUnavailable: a partition has a transaction without an end, as a copy may have for a while. Nothing is written from
// its first record on, until a further run finds the end, or has --skip-open-transactions.
absl::Status ProduceLogDir(const ProduceFlags& flags, ProducerConfig config);

}  // namespace slipstream
