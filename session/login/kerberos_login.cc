#include "session/login/kerberos_login.h"

#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5/krb5.h>

#include <array>
#include <cerrno>
#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "log/base/status.h"
#include "session/shared_library.h"

namespace slipstream {
namespace {

struct Kerberos : SharedLibrary {
  Kerberos() : SharedLibrary("libgssapi_krb5.so.2", "libgssapi-krb5-2") {}
  SLIP_LOADED(krb5_init_context);
  SLIP_LOADED(krb5_free_context);
  SLIP_LOADED(krb5_get_error_message);
  SLIP_LOADED(krb5_free_error_message);
  SLIP_LOADED(krb5_parse_name);
  SLIP_LOADED(krb5_unparse_name);
  SLIP_LOADED(krb5_free_unparsed_name);
  SLIP_LOADED(krb5_free_principal);
  SLIP_LOADED(krb5_kt_default);
  SLIP_LOADED(krb5_kt_resolve);
  SLIP_LOADED(krb5_kt_close);
  SLIP_LOADED(krb5_cc_default);
  SLIP_LOADED(krb5_cc_resolve);
  SLIP_LOADED(krb5_cc_new_unique);
  SLIP_LOADED(krb5_cc_initialize);
  SLIP_LOADED(krb5_cc_store_cred);
  SLIP_LOADED(krb5_cc_get_principal);
  SLIP_LOADED(krb5_cc_close);
  SLIP_LOADED(krb5_cc_destroy);
  SLIP_LOADED(krb5_get_init_creds_keytab);
  SLIP_LOADED(krb5_free_cred_contents);
  SLIP_LOADED(gss_krb5_import_cred);
  SLIP_LOADED(gss_inquire_cred);
  SLIP_LOADED(gss_release_cred);
  SLIP_LOADED(gss_import_name);
  SLIP_LOADED(gss_release_name);
  SLIP_LOADED(gss_init_sec_context);
  SLIP_LOADED(gss_delete_sec_context);
  SLIP_LOADED(gss_wrap);
  SLIP_LOADED(gss_unwrap);
  SLIP_LOADED(gss_release_buffer);
  SLIP_LOADED(gss_display_status);
};

const Kerberos& Krb() {
  static const Kerberos& library = *new Kerberos;  // never destroyed: threads may use it while the process ends
  return library;
}

// The library's own constants are data that would have to be loaded too.
char kerberos_oid[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
char host_service_oid[] = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";
gss_OID_desc kerberos_mechanism{sizeof(kerberos_oid) - 1, kerberos_oid};
gss_OID_desc host_service_name{sizeof(host_service_oid) - 1, host_service_oid};
constexpr char kNoSecurityLayer = 1;

gss_buffer_desc GssView(absl::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.data())}; }

std::string TakeGssBuffer(gss_buffer_desc& buffer) {
  std::string bytes;
  if (buffer.length > 0) bytes.assign(static_cast<const char*>(buffer.value), buffer.length);
  OM_uint32 ignored = 0;
  Krb().gss_release_buffer(&ignored, &buffer);
  return bytes;
}

std::string GssReason(OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0, more = 0;
  gss_buffer_desc text{};
  Krb().gss_display_status(&ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
                           &kerberos_mechanism, &more, &text);
  return TakeGssBuffer(text);
}

absl::Status KerberosError(absl::string_view doing, krb5_error_code code, absl::string_view reason) {
  const auto error = [&](absl::StatusCode kind, absl::string_view advice) {
    return absl::Status(kind, absl::StrCat(doing, ": ", reason, advice.empty() ? "" : ": ", advice));
  };
  constexpr auto kRefused = absl::StatusCode::kUnauthenticated, kRetriable = absl::StatusCode::kUnavailable;
  switch (code) {
    case KRB5_KDC_UNREACH:
    case KRB5_REALM_CANT_RESOLVE:
    case KRB5KDC_ERR_SVC_UNAVAILABLE: return error(kRetriable, "check that the KDC runs, and its address in krb5.conf");
    case KRB5KRB_AP_ERR_TKT_EXPIRED: return error(kRetriable, "");
    case KRB5_REALM_UNKNOWN:
    case KRB5_CONFIG_NODEFREALM:
      return error(kRefused,
                   "name the realm and its KDC in /etc/krb5.conf, or in an existing file that KRB5_CONFIG names");
    case KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN:
      return error(kRefused, "check sasl.kerberos.service.name, and name the broker by the host name in its principal");
    case KRB5KDC_ERR_PREAUTH_FAILED:
    case KRB5KRB_AP_ERR_BAD_INTEGRITY: return error(kRefused, "the keytab has an old key: get a new one");
    case KRB5_KT_NOTFOUND: return error(kRefused, "klist -k shows the principals of a keytab");
    case ENOENT:
    case EACCES:
    case KRB5_KEYTAB_BADVNO:
      return error(kRefused, "check that the path names the right file, and that this user may read it");
    case KRB5KRB_AP_ERR_SKEW: return error(kRefused, "set this machine's clock");
    default: return error(kRefused, "");
  }
}

// A cache with a ticket-granting ticket. Any thread may use it once it is filled: the library locks it.
class TicketCache {
 public:
  TicketCache() = default;
  ~TicketCache() {
    OM_uint32 ignored = 0;
    Krb().gss_release_cred(&ignored, &credential_);
    if (cache_ != nullptr) (is_ours_ ? Krb().krb5_cc_destroy : Krb().krb5_cc_close)(context_, cache_);
    if (principal_ != nullptr) Krb().krb5_free_principal(context_, principal_);
    if (context_ != nullptr) Krb().krb5_free_context(context_);
  }
  TicketCache(const TicketCache&) = delete;
  TicketCache& operator=(const TicketCache&) = delete;

  // Returns the credential without its `begin`.
  absl::StatusOr<Credential> Fill(const KerberosClient& client) {
    SLIP_RETURN_IF_ERROR(Check(Krb().krb5_init_context(&context_), "cannot read krb5.conf"));
    if (!client.principal.empty())
      SLIP_RETURN_IF_ERROR(Check(Krb().krb5_parse_name(context_, client.principal.c_str(), &principal_),
                                 absl::StrCat("principal '", client.principal, "'")));
    const std::string from =
        client.keytab
            ? absl::StrCat("keytab ", client.keytab->empty() ? "of the system" : *client.keytab)
            : absl::StrCat("ticket cache ", client.ticket_cache.empty() ? "of the user" : client.ticket_cache);
    const std::string doing = absl::StrCat("cannot get a Kerberos ticket with the ", from);
    const absl::string_view advice = client.keytab ? "" : ": run kinit, or name a keytab";
    const absl::Status opened =
        Check(client.keytab ? LogInWithKeytab(*client.keytab) : OpenCache(client.ticket_cache), doing);
    if (!opened.ok()) return absl::Status(opened.code(), absl::StrCat(opened.message(), advice));
    OM_uint32 minor = 0, seconds = 0;
    OM_uint32 major = Krb().gss_krb5_import_cred(&minor, cache_, principal_, nullptr, &credential_);
    if (!GSS_ERROR(major)) major = Krb().gss_inquire_cred(&minor, credential_, nullptr, &seconds, nullptr, nullptr);
    if (GSS_ERROR(major) || seconds == 0)
      return absl::UnauthenticatedError(
          absl::StrCat(doing, ": ", GSS_ERROR(major) ? GssReason(major, minor) : "it has expired", advice));
    return Credential{.description = absl::StrCat("the Kerberos ticket of ", PrincipalName(), " from the ", from),
                      .lifetime = std::chrono::seconds(seconds),
                      .begin = {}};
  }

  gss_cred_id_t credential() const { return credential_; }

 private:
  krb5_error_code LogInWithKeytab(const std::string& path) {
    krb5_keytab keytab = nullptr;
    krb5_error_code code = path.empty() ? Krb().krb5_kt_default(context_, &keytab)
                                        : Krb().krb5_kt_resolve(context_, path.c_str(), &keytab);
    if (code != 0) return code;
    krb5_creds ticket{};
    code = Krb().krb5_get_init_creds_keytab(context_, &ticket, principal_, keytab, 0, nullptr, nullptr);
    Krb().krb5_kt_close(context_, keytab);
    if (code != 0) return code;
    is_ours_ = true;
    code = Krb().krb5_cc_new_unique(context_, "MEMORY", nullptr, &cache_);
    if (code == 0) code = Krb().krb5_cc_initialize(context_, cache_, principal_);
    if (code == 0) code = Krb().krb5_cc_store_cred(context_, cache_, &ticket);
    Krb().krb5_free_cred_contents(context_, &ticket);
    return code;
  }

  krb5_error_code OpenCache(const std::string& name) {
    const krb5_error_code code = name.empty() ? Krb().krb5_cc_default(context_, &cache_)
                                              : Krb().krb5_cc_resolve(context_, name.c_str(), &cache_);
    return code != 0 || principal_ != nullptr ? code : Krb().krb5_cc_get_principal(context_, cache_, &principal_);
  }

  std::string PrincipalName() const {
    char* text = nullptr;
    if (Krb().krb5_unparse_name(context_, principal_, &text) != 0) return "the client";
    std::string name = text;
    Krb().krb5_free_unparsed_name(context_, text);
    return name;
  }

  absl::Status Check(krb5_error_code code, absl::string_view doing) const {
    if (code == 0) return absl::OkStatus();
    const char* const reason = Krb().krb5_get_error_message(context_, code);
    absl::Status status = KerberosError(doing, code, reason);
    Krb().krb5_free_error_message(context_, reason);
    return status;
  }

  krb5_context context_ = nullptr;
  krb5_principal principal_ = nullptr;
  krb5_ccache cache_ = nullptr;
  bool is_ours_ = false;  // the cache is in memory, and ends with this
  gss_cred_id_t credential_ = GSS_C_NO_CREDENTIAL;
};

// Both sides prove who they are. Then the broker offers to protect the connection's bytes, and the client declines:
// in Kafka that is the job of TLS.
class GssapiExchange final : public SaslExchange {
 public:
  explicit GssapiExchange(std::shared_ptr<const TicketCache> cache) : cache_(std::move(cache)) {}
  ~GssapiExchange() override {
    OM_uint32 ignored = 0;
    if (context_ != GSS_C_NO_CONTEXT) Krb().gss_delete_sec_context(&ignored, &context_, GSS_C_NO_BUFFER);
    if (broker_ != GSS_C_NO_NAME) Krb().gss_release_name(&ignored, &broker_);
  }
  GssapiExchange(const GssapiExchange&) = delete;
  GssapiExchange& operator=(const GssapiExchange&) = delete;

  // Blocks while the KDC is asked for a ticket for this broker.
  absl::Status Begin(const std::string& service, const std::string& host) {
    const std::string doing = absl::StrCat("cannot get a Kerberos ticket for ", service, "/", host);
    const std::string name = absl::StrCat(service, "@", host);
    gss_buffer_desc text = GssView(name);
    OM_uint32 minor = 0;
    if (const OM_uint32 major = Krb().gss_import_name(&minor, &text, &host_service_name, &broker_); GSS_ERROR(major))
      return absl::UnauthenticatedError(absl::StrCat(doing, ": ", GssReason(major, minor)));
    SLIP_ASSIGN_OR_RETURN(first_, Prove("", doing));
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> First() override { return std::move(first_); }
  absl::StatusOr<std::string> Next(absl::string_view from_broker) override {
    if (step_ == Step::kProving) return Prove(from_broker, "the broker failed mutual authentication");
    if (step_ == Step::kOffered) return Decline(from_broker);
    step_ = Step::kDone;
    return "";
  }
  bool done() const override { return step_ == Step::kDone; }

 private:
  enum class Step { kProving, kOffered, kDeclined, kDone };

  absl::StatusOr<std::string> Prove(absl::string_view from_broker, absl::string_view doing) {
    gss_buffer_desc received = GssView(from_broker), reply{};
    OM_uint32 minor = 0;
    const OM_uint32 major = Krb().gss_init_sec_context(
        &minor, cache_->credential(), &context_, broker_, &kerberos_mechanism, GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG,
        0, GSS_C_NO_CHANNEL_BINDINGS, &received, nullptr, &reply, nullptr, nullptr);
    std::string message = TakeGssBuffer(reply);
    if (GSS_ERROR(major)) {
      const bool has_expired = GSS_ROUTINE_ERROR(major) == GSS_S_CREDENTIALS_EXPIRED;
      return KerberosError(
          doing, has_expired ? krb5_error_code{KRB5KRB_AP_ERR_TKT_EXPIRED} : static_cast<krb5_error_code>(minor),
          GssReason(major, minor));
    }
    if (major == GSS_S_COMPLETE) step_ = Step::kOffered;
    return message;
  }

  absl::StatusOr<std::string> Decline(absl::string_view from_broker) {
    gss_buffer_desc received = GssView(from_broker), opened{}, reply{};
    OM_uint32 minor = 0;
    OM_uint32 major = Krb().gss_unwrap(&minor, context_, &received, &opened, nullptr, nullptr);
    const std::string offer = TakeGssBuffer(opened);
    if (GSS_ERROR(major)) return absl::DataLossError(absl::StrCat("GSSAPI: ", GssReason(major, minor)));
    if (offer.empty() || (offer.front() & kNoSecurityLayer) == 0)
      return absl::UnauthenticatedError(
          "the broker requires a Kerberos security layer, which is not supported: Kafka uses TLS for that");
    constexpr std::array<char, 4> kChoice = {kNoSecurityLayer, 0, 0, 0};
    gss_buffer_desc choice = GssView({kChoice.data(), kChoice.size()});
    major = Krb().gss_wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &choice, nullptr, &reply);
    if (GSS_ERROR(major)) return absl::DataLossError(absl::StrCat("GSSAPI: ", GssReason(major, minor)));
    step_ = Step::kDeclined;
    return TakeGssBuffer(reply);
  }

  const std::shared_ptr<const TicketCache> cache_;
  gss_name_t broker_ = GSS_C_NO_NAME;
  gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
  std::string first_;
  Step step_ = Step::kProving;
};

// The host names of the brokers that connections have logged in at. Thread-safe.
class KnownBrokers {
 public:
  void Add(const std::string& host) {
    const std::scoped_lock lock(mutex_);
    hosts_.insert(host);
  }
  std::set<std::string> Take() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(hosts_, {});
  }

 private:
  std::mutex mutex_;
  std::set<std::string> hosts_;
};

absl::StatusOr<Credential> FetchTicket(const KerberosClient& client, const std::shared_ptr<KnownBrokers>& brokers) {
  SLIP_RETURN_IF_ERROR(Krb().status());
  const auto cache = std::make_shared<TicketCache>();
  SLIP_ASSIGN_OR_RETURN(Credential credential, cache->Fill(client));
  // Gets the brokers' tickets now, so that a running connection that logs in again does not wait for the KDC.
  for (const std::string& host : brokers->Take())
    if (GssapiExchange(cache).Begin(client.service, host).ok()) brokers->Add(host);
  credential.begin = [cache, brokers, service = client.service](
                         const std::string& host) -> absl::StatusOr<std::unique_ptr<SaslExchange>> {
    auto exchange = std::make_unique<GssapiExchange>(cache);
    SLIP_RETURN_IF_ERROR(exchange->Begin(service, host));
    brokers->Add(host);
    return exchange;
  };
  return credential;
}

}  // namespace

LoginSource KerberosLogin(KerberosClient client) {
  return {.kind = "ticket",
          .advice = "check the broker's keytab and its sasl.kerberos.principal.to.local.rules; its log has the reason",
          .fetch = [client = std::move(client), brokers = std::make_shared<KnownBrokers>()](const std::atomic<bool>&) {
            return FetchTicket(client, brokers);
          }};
}

}  // namespace slipstream
