// Linked beside copy_and_count.c: a host that uses its own OpenSSL, abseil and C++ runtime, before and after main.
#include <cstdint>
// After it, because Debian's abseil uses uintptr_t in an assert without including it.
#include <absl/container/flat_hash_map.h>
#include <absl/strings/str_cat.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>

#include <iostream>
#include <stdexcept>
#include <string>

namespace {

class OwnLibraries {
 public:
  OwnLibraries() {
    SSL_CTX_free(SSL_CTX_new(TLS_method()));
    EVP_set_default_properties(nullptr, "provider=none");  // TLS with this OpenSSL would now fail
  }

  ~OwnLibraries() {
    absl::flat_hash_map<std::string, unsigned> versions = {{"OpenSSL", OPENSSL_version_minor()}};
    try {
      throw std::runtime_error(
          absl::StrCat(versions.at("OpenSSL") == OPENSSL_VERSION_MINOR ? "own" : "other", " OpenSSL"));
    } catch (const std::exception& thrown) {
      std::cout << thrown.what() << '\n';
    }
  }
};

const OwnLibraries kOwnLibraries;

}  // namespace
