// GSSAPI (RFC 4752) with Kerberos, through MIT's library. It reads /etc/krb5.conf, or the file that KRB5_CONFIG names.
#pragma once

#include <string>

#include "session/login/login.h"

namespace slipstream {

struct KerberosClient {
  std::string service = "kafka";  // a broker is SERVICE/HOST
  std::string principal;          // "": that of the ticket cache. REQUIRES: not empty with a keytab
  // nullopt: another program, such as kinit, keeps a ticket in the cache; "": the system's keytab.
  std::optional<std::string> keytab;
  std::string ticket_cache;  // "": the user's
};

LoginSource KerberosLogin(KerberosClient client);

}  // namespace slipstream
