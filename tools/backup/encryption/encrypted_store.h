// Shows an encrypted backup, of format 2, as one of format 1: with the same names, and with the sizes, positions and
// bytes of their content. So nothing that reads or writes records knows of encryption.
#pragma once

#include <memory>

#include "session/security/secret.h"
#include "tools/backup/encryption/key_ring.h"
#include "tools/backup/store/object_store.h"

namespace slipstream {

// Sends no request. The first call that needs the master key opens the backup, with the errors of KeyRing, and creating
// backup.json makes that key. Calls encrypt and decrypt on their own thread. Read fails with kDataLoss too.
std::unique_ptr<ObjectStore> MakeEncryptedStore(std::unique_ptr<ObjectStore> sealed, Secret user_key,
                                                KeyEvents events = {});

// Returns the keys of a store that MakeEncryptedStore has made; nullptr for any other store.
KeyRing* KeyRingOf(ObjectStore& store);

}  // namespace slipstream
