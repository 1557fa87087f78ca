// Takes the lists of ranges out of the JSON of an entry. They are nine tenths of a long backup's catalog, and a general
// parser needs over ten times as long for them. Pure.
#pragma once

#include <absl/strings/string_view.h>

#include <string>
#include <vector>

#include "tools/backup/catalog_entry.h"

namespace slipstream {

struct EntryText {
  std::string json;
  std::vector<std::vector<StoredRange>> lists;  // each is empty with EntryDetail::kWithoutRanges
};

// Replaces each list with its index: {"ranges":[["orders-0",1,0,9,0,99,7]]} becomes {"ranges":0}. A list stays in the
// text unless it has exactly the form that EncodeEntry writes.
EntryText TakeRangeLists(absl::string_view json, EntryDetail detail);

}  // namespace slipstream
