// The store in a directory. The file piece-NUMBER has a piece; the number may have leading zeros.
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <map>
#include <utility>

#include "embed/node/controller/controller_store.h"
#include "embed/replicas/conversions.h"
#include "log/base/status.h"
#include "log/io/file_io.h"

namespace slipstream::node {
namespace {

constexpr char kPieceFilePrefix[] = "piece-";
using PieceFiles = std::map<int64_t, std::filesystem::path>;

absl::StatusOr<PieceFiles> ListPieceFiles(const std::filesystem::path& directory) {
  SLIP_ASSIGN_OR_RETURN(const std::vector<std::string> names, SystemFileIo().List(directory, /*directories=*/false));
  PieceFiles files;
  for (const std::string& name : names) {
    absl::string_view digits = name;
    int64_t number = 0;
    if (absl::ConsumePrefix(&digits, kPieceFilePrefix) && absl::SimpleAtoi(digits, &number))
      files[number] = directory / name;
  }
  return files;
}

class DirectoryStore final : public ControllerStore {
 public:
  explicit DirectoryStore(std::filesystem::path directory) : directory_(std::move(directory)) {}

  absl::StatusOr<Peer> Elect(const Peer& self) override { return self; }
  bool has_lock() const override { return true; }
  bool is_shared() const override { return false; }

  absl::StatusOr<std::vector<Bytes>> ReadAll() override {
    // A folder that goes away while this node runs is not replaced by an empty one.
    if (!has_existed_) SLIP_RETURN_IF_ERROR(files_.CreateDirectories(directory_));
    has_existed_ = true;
    SLIP_RETURN_IF_ERROR(files_.SyncDirectory(directory_.parent_path()));
    SLIP_RETURN_IF_ERROR(files_.SyncDirectory(directory_));  // the last process may have ended before that
    SLIP_ASSIGN_OR_RETURN(std::vector<Cluster::Piece> pieces, ReadPieceFiles(directory_));
    std::vector<Bytes> all;
    for (Cluster::Piece& piece : pieces) all.push_back(std::move(piece.bytes));
    return all;
  }

  absl::Status Append(const Cluster::Piece& piece) override {
    SLIP_ASSIGN_OR_RETURN(const PieceFiles stored, ListPieceFiles(directory_));
    if (piece.number - 1 != (stored.empty() ? 0 : stored.rbegin()->first))
      return absl::AbortedError(absl::StrCat("somebody has changed the files in ", directory_.native()));

    SLIP_RETURN_IF_ERROR(
        ReplaceFile(files_, directory_ / absl::StrCat(kPieceFilePrefix, piece.number), AsText(piece.bytes)));
    for (const auto& [number, path] : stored)
      if (number < piece.keep_from) SLIP_RETURN_IF_ERROR(files_.Remove(path));
    return absl::OkStatus();
  }

 private:
  FileIo& files_ = SystemFileIo();
  const std::filesystem::path directory_;
  bool has_existed_ = false;
};

}  // namespace

std::unique_ptr<ControllerStore> MakeDirectoryStore(std::filesystem::path directory) {
  return std::make_unique<DirectoryStore>(std::move(directory));
}

absl::StatusOr<std::vector<Cluster::Piece>> ReadPieceFiles(const std::filesystem::path& directory) {
  std::vector<Cluster::Piece> pieces;
  if (!SystemFileIo().Exists(directory)) return pieces;

  SLIP_ASSIGN_OR_RETURN(const PieceFiles files, ListPieceFiles(directory));
  for (const auto& [number, path] : files) {
    SLIP_ASSIGN_OR_RETURN(const std::string bytes, ReadWholeFile(SystemFileIo(), path));
    pieces.push_back({number, CopyBytes(bytes)});
  }
  return pieces;
}

}  // namespace slipstream::node
