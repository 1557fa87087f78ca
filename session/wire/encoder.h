// Writes a message's bytes by walking its Describe.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/string_view.h>

#include <optional>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "session/wire/codec.h"
#include "session/wire/describe.h"

namespace slipstream::wire_internal {

// Appends to one frame. Writes a null as empty in versions without null: a server must be able to respond to a request
// by topic id in Metadata version 11, where an unknown name cannot be null yet.
class Encoder {
 public:
  Encoder(EncodedFrame& frame, int16_t version, bool flexible)
      : frame_(frame), version_(version), flexible_(flexible) {}

  template <class M>
  void Struct(const M& message) {
    PlainFields plain{*this};
    M::Describe(plain, message);
    if (flexible_) TaggedSection(message);
  }

  // Returns OK if the protocol has room for every string and array. Otherwise the frame is of no use: strings come from
  // clients and files, where they may be longer. `message_name` is for the error.
  absl::Status Finish(absl::string_view message_name) const;

  template <Number T>
  void Put(const T& number) {
    AppendBigEndian(frame_.bytes, ToWire(number));
  }
  void PutUuid(const Uuid& uuid);
  void PutString(const std::optional<absl::string_view>& text);
  void PutRecords(const Records& records);
  void PutUnsignedVarint(uint32_t value);

 private:
  struct PlainFields {
    Encoder& encoder;
    template <class T>
    void Field(absl::string_view, const T& field, const FieldOptions& options = {}) {
      if (options.tag < 0 && options.In(encoder.version_)) encoder.Value(field, options);
    }
  };
  struct TaggedFieldCount {
    int16_t version;
    uint32_t count = 0;
    template <class T>
    void Field(absl::string_view, const T& field, const FieldOptions& options = {}) {
      if (options.tag >= 0 && options.In(version) && !IsDefault(field, options)) ++count;
    }
  };
  struct TaggedFields {
    Encoder& encoder;
    template <class T>
    void Field(absl::string_view, const T& field, const FieldOptions& options = {}) {
      if (options.tag < 0 || !options.In(encoder.version_) || IsDefault(field, options)) return;
      encoder.PutUnsignedVarint(static_cast<uint32_t>(options.tag));
      const size_t at = encoder.frame_.bytes.size();
      encoder.Value(field, options);
      encoder.InsertSize(at);
    }
  };

  template <class M>
  void TaggedSection(const M& message) {
    TaggedFieldCount tagged{version_};
    M::Describe(tagged, message);
    PutUnsignedVarint(tagged.count);
    if (tagged.count == 0) return;
    TaggedFields fields{*this};
    M::Describe(fields, message);
  }

  template <class T>
  void Value(const T& field, const FieldOptions& options) {
    if constexpr (Number<T>) {
      Put(field);
    } else if constexpr (std::same_as<T, Uuid>) {
      PutUuid(field);
    } else if constexpr (std::same_as<T, std::string>) {
      PutString(absl::string_view(field));
    } else if constexpr (std::same_as<T, Records>) {
      PutRecords(field);
    } else if constexpr (kIsOptional<T>) {
      Nullable(field, options);
    } else if constexpr (kIsVector<T>) {
      PutLength(static_cast<int64_t>(field.size()), 4);
      for (const auto& item : field) Value(item, FieldOptions{});
    } else {
      Struct(field);
    }
  }

  template <class T>
  void Nullable(const std::optional<T>& field, const FieldOptions& options) {
    constexpr int kLengthBytes = kIsVector<T> ? 4 : 2;
    if constexpr (Described<T>) {
      Put(static_cast<int8_t>(field ? 1 : -1));
      if (field) Struct(*field);
    } else if (field) {
      Value(*field, options);
    } else {
      PutLength(version_ < options.null_from ? 0 : -1, kLengthBytes);
    }
  }

  // -1 is null. `fixed_bytes` (2 or 4) is the width in versions that are not flexible.
  void PutLength(int64_t length, int fixed_bytes);
  // Inserts at `at` the size of what was written since.
  void InsertSize(size_t at);

  EncodedFrame& frame_;
  const int16_t version_;
  const bool flexible_;
  size_t records_seen_ = 0;
  uint64_t too_long_ = 0;  // length of a string or array that the protocol has no room for; 0: there was none
};

}  // namespace slipstream::wire_internal
