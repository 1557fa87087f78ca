// Copies of records whose bytes lie side by side, for slipstream_reader_next_records.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "slipstream/records.h"
#include "slipstream/slipstream.h"

namespace slipstream::c {

class RecordCopies {
 public:
  void Clear();
  void Add(const RecordReader::Record& record);
  bool is_full() const;
  const slipstream_records& Show();  // once; valid until Clear

 private:
  slipstream_bytes Copy(std::optional<std::string_view> bytes);

  // Until Show, `data` only tells null from not null: bytes_ and headers_ may move.
  std::string bytes_;
  std::vector<slipstream_header> headers_;
  std::vector<slipstream_record> records_;
  std::vector<const slipstream_record*> items_;
  slipstream_records shown_{};
};

}  // namespace slipstream::c
