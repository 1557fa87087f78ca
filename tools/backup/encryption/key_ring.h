// The keys of an encrypted backup, as one user has them: finds or makes the master key, and adds and removes users.
#pragma once

#include <absl/status/statusor.h>

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "tools/backup/encryption/stored_keys.h"
#include "tools/backup/format/backup_file.h"

namespace slipstream {

struct ListedKey {
  std::string id;
  Timestamp time;           // -1: it is damaged
  bool is_own = false;      // the user's key opens it
  bool is_removed = false;  // its object is still there, or is back
};

// What a running writer finds. Called on any thread.
struct KeyEvents {
  // Called before lost keys are stored again. Keys that were added or removed after `seen_at` are unknown.
  std::function<void(const std::vector<std::string>& ids, Timestamp seen_at)> on_lost;
  // The user's key cannot open the backup again.
  std::function<void(const std::string& id)> on_own_removed;
};

// Thread-safe. All calls block, and the first one opens the backup. Errors are those of the store, or:
//   kUnauthenticated  the user's key is wrong or removed, or the backup is not encrypted
//   kDataLoss         the stored key that the user needs may be damaged or lost
//   kNotFound         the place has no backup
class KeyRing {
 public:
  // `store` has the objects as they are stored, and outlives this.
  KeyRing(ObjectStore& store, Secret user_key, KeyEvents events = {})
      : store_(store), user_key_(std::move(user_key)), events_(std::move(events)) {}

  absl::StatusOr<Secret> MasterKey();
  // Returns the kDataLoss of an earlier call, if that could not open the backup. Sends no request.
  absl::Status damage();

  // These two are ReadBackupFile and CreateBackupFile for format 2. The backup also opens without that file.
  // kAborted: the place now has a backup with another master key.
  absl::StatusOr<std::string> ReadClusterId();
  // Stores the keys first. Makes a master key if none was found.
  absl::Status CreateClusterId(const std::string& cluster_id);

  // Stores the keys again that this has seen, and that the store has lost or damaged since. Leaves out removed ones.
  absl::Status StoreLostKeys();
  // Lists the keys, at most twice a second, and calls StoreLostKeys if their ids have changed.
  absl::Status WatchKeys();
  // Returns true if a key was damaged when this opened the backup. Sends no request.
  bool opened_with_damage() const { return is_open_ && opened_with_damage_; }

  absl::StatusOr<std::vector<ListedKey>> List();  // the oldest first; without damaged ones that have a whole copy
  // Returns the id, also if the backup has this key already.
  absl::StatusOr<std::string> Add(const Secret& new_key);
  // kInvalidArgument: there is no such key, or it is the user's own. So the last key always stays.
  // kAborted: somebody is removing the user's key.
  absl::Status Remove(const std::string& id);

 private:
  // REQUIRES, for these four: the caller holds mutex_.
  absl::Status Open(const absl::StatusOr<BackupFile>& file);
  // Opens the backup with a key that has this check; "": with one that can read any of `witnesses`.
  absl::Status OpenWithAny(const StoredKeys& keys, const std::string& check, const std::vector<std::string>& witnesses);
  void BecomeOpen(Secret master, const StoredKey& own);
  absl::Status StoreAgain(const std::string& id);

  absl::StatusOr<StoredKeys> ReadOwnKeys();  // those with the master key, and the damaged ones
  absl::StatusOr<bool> IsRemoved(const std::string& id);
  absl::Status NoteRemoval(const std::string& id);

  ObjectStore& store_;
  const Secret user_key_;
  const KeyEvents events_;

  std::atomic<bool> is_open_ = false;  // the next four do not change from then on
  Secret master_;
  std::string key_check_, own_id_;
  bool opened_with_damage_ = false;

  std::mutex mutex_;
  absl::Status damage_;
  std::string own_text_;                                // of the user's key; a copy of that key begins with it
  std::map<std::string, std::string> seen_;             // the text of each key, by its id
  Timestamp seen_at_;                                   // the store had these keys then
  std::optional<std::vector<std::string>> stored_ids_;  // as StoreLostKeys has left them; nullopt: unknown
};

}  // namespace slipstream
