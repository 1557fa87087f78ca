// A directory as an object store: one file per object. A file is written in ".temporary/", and gets its name when it is
// whole and durable.
#pragma once

#include <filesystem>
#include <memory>

#include "tools/backup/store/open_store.h"

namespace slipstream {

// REQUIRES: `root` is absolute.
std::unique_ptr<ObjectStore> MakeDirectoryStore(const std::filesystem::path& root, StoreOptions options);

}  // namespace slipstream
