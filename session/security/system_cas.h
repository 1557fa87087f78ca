// Where this system keeps the CAs that it trusts. OpenSSL and libcurl know only the place that they were built for,
// which is wrong if they came with the program.
#pragma once

#include <openssl/x509.h>
#include <unistd.h>

#include <cstdlib>
#include <initializer_list>

namespace slipstream {

// Each is null if the system has none. They stay valid as long as the environment does not change.
struct SystemCas {
  const char* file = nullptr;
  const char* directory = nullptr;  // of files that are named by their hashes
};

// SSL_CERT_FILE replaces the file, and SSL_CERT_DIR the directory, as in OpenSSL.
inline SystemCas FindSystemCas() {
  const auto first_readable = [](std::initializer_list<const char*> paths) -> const char* {
    for (const char* const path : paths)
      if (::access(path, R_OK) == 0) return path;
    return nullptr;
  };
  const char* const file = std::getenv("SSL_CERT_FILE");      // NOLINT(concurrency-mt-unsafe): nothing changes it
  const char* const directory = std::getenv("SSL_CERT_DIR");  // NOLINT(concurrency-mt-unsafe): nothing changes it
  SystemCas cas;
  cas.file = file != nullptr ? first_readable({file})
                             : first_readable({
                                   X509_get_default_cert_file(),
                                   "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu
                                   "/etc/pki/tls/certs/ca-bundle.crt",                   // RHEL, Amazon Linux
                                   "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora
                                   "/etc/ssl/ca-bundle.pem",                             // SUSE
                                   "/etc/ssl/cert.pem",                                  // Alpine
                               });
  // The variable may list several directories.
  cas.directory = directory != nullptr ? directory : first_readable({X509_get_default_cert_dir(), "/etc/ssl/certs"});
  if (cas.directory != nullptr && *cas.directory == '\0') cas.directory = nullptr;
  return cas;
}

}  // namespace slipstream
