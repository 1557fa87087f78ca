#include "tools/kraft/metadata_records.h"

#include <absl/strings/str_cat.h>

#include <utility>

#include "session/wire/decoder.h"

namespace slipstream {
namespace {

constexpr uint32_t kFrameVersion = 1;

struct Head {
  uint32_t type = 0, version = 0;
  ByteSpan fields;
};

// Fills `record` and returns true if it is of type M.
template <class M>
bool DecodeIfType(const Head& head, absl::StatusOr<MetadataRecord>& record) {
  if (head.type != M::kType) return false;
  if (head.version > static_cast<uint32_t>(M::kVersionMax)) {
    record = absl::UnimplementedError(absl::StrCat("a metadata record of type ", head.type, " has version ",
                                                   head.version, ", the highest known one is ", M::kVersionMax,
                                                   ": use a newer release of Slipstream"));
    return true;
  }
  M decoded;
  wire_internal::Decoder decoder(head.fields, static_cast<int16_t>(head.version), /*flexible=*/true);
  decoder.Struct(decoded);
  const absl::Status read = decoder.Finish("metadata record", wire_internal::Decoder::Rest::kRefused);
  record = read.ok() ? absl::StatusOr<MetadataRecord>(std::move(decoded)) : read;
  return true;
}

template <class... M>
absl::StatusOr<MetadataRecord> DecodeAnyOf(const Head& head, std::variant<OtherRecord, M...>*) {
  absl::StatusOr<MetadataRecord> record = OtherRecord{head.type};
  (DecodeIfType<M>(head, record) || ...);
  return record;
}

template <class... M>
bool IsTypeOfAny(uint32_t type, std::variant<OtherRecord, M...>*) {
  return ((type == M::kType) || ...);
}

}  // namespace

bool IsDecodedRecordType(uint32_t type) { return IsTypeOfAny(type, static_cast<MetadataRecord*>(nullptr)); }

absl::StatusOr<MetadataRecord> DecodeMetadataRecord(ByteSpan value) {
  ByteCursor cursor(value);
  const uint32_t frame_version = cursor.UnsignedVarint();
  Head head;
  head.type = cursor.UnsignedVarint();
  head.version = cursor.UnsignedVarint();
  if (cursor.failed()) return absl::DataLossError("a metadata record ends too early");
  if (frame_version != kFrameVersion)
    return absl::UnimplementedError(absl::StrCat("a metadata record has unsupported frame version ", frame_version));
  head.fields = value.subspan(cursor.position());
  return DecodeAnyOf(head, static_cast<MetadataRecord*>(nullptr));
}

}  // namespace slipstream
