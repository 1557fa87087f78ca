#include "tools/backup/store/failed_reads.h"

#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include "tools/backup/store/s3_client.h"

namespace slipstream {
namespace {

constexpr char kBadSectorPayload[] = "slipstream/bad-sector";

}  // namespace

bool IsArchived(const absl::Status& read) { return S3CodeOf(read) == "InvalidObjectState"; }

absl::Status BadSectorError(const absl::Status& cause) {
  absl::Status lost = absl::DataLossError(absl::StrCat(cause.message(), ", though other objects can be read"));
  lost.SetPayload(kBadSectorPayload, absl::Cord());
  return lost;
}

bool IsBadSector(const absl::Status& read) { return read.GetPayload(kBadSectorPayload).has_value(); }

}  // namespace slipstream
