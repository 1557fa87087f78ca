// What the properties of <slipstream/replicas.h> do: replicas_settings DIRECTORY CERTIFICATES, where the latter are
// those of tests/support/make_certificates.
#include <slipstream/replicas.h>

#include <mutex>

#include "check.h"

namespace {

using slipstream::Replicas;
using Acks = Replicas::Acks;
using Code = Replicas::Code;

const Replicas::Partition kOrders{"orders", 0};

// What a broker has said.
class Notices {
 public:
  void Add(const std::string& text) {
    const std::lock_guard guard(mutex_);
    all_ += text + "\n";
  }
  bool Have(const std::string& part) {
    const std::lock_guard guard(mutex_);
    return all_.find(part) != std::string::npos;
  }

 private:
  std::mutex mutex_;
  std::string all_;
};

Replicas::Options OptionsOf(int32_t broker, const std::filesystem::path& directory, Notices& notices) {
  Replicas::Options options;
  options.broker_id = broker;
  options.cluster_id = "settings";
  options.log_dirs = {directory / std::to_string(broker)};
  options.listen = "127.0.0.1:0";
  options.on_isr_changes = [](const std::vector<Replicas::IsrChange>&) {};
  options.on_notice = [&notices](const std::string& text) { notices.Add(text); };
  return options;
}

void Refuses(Replicas::Options options, const std::map<std::string, std::string>& properties, const std::string& why) {
  options.properties = properties;
  std::unique_ptr<Replicas> broker;
  CHECK_STATUS(Replicas::Open(options, broker), Code::kInvalidArgument, why);
}

void APropertyWithoutEffectIsNamed(const std::filesystem::path& directory) {
  Notices notices;
  Replicas::Options options = OptionsOf(1, directory, notices);
  Refuses(options, {{"ssl.keystore.location", "/no/such/file"}}, "ssl.keystore.location has no effect without");
  Refuses(options, {{"sasl.mechanism", "PLAIN"}}, "sasl.mechanism has no effect");
  Refuses(options, {{"authorizer.class.name", "org.example.Acls"}}, "authorizer.class.name has no effect here");
  Refuses(options, {{"log.flush.interval.ms", "-1"}}, "flush.ms is -1");
  options.properties = {
      {"leader.replication.throttled.rate", "1000"}, {"message.max.bytes", "100"}, {"log.flush.interval.ms", "0"}};
  std::unique_ptr<Replicas> broker;
  CHECK_STATUS(Replicas::Open(options, broker), Code::kOk, "");
  WAIT_UNTIL(notices.Have("leader.replication.throttled.rate"));
  CHECK(!notices.Have("message.max.bytes"));

  CHECK_STATUS(broker->Become({kOrders, {1}, {1}, {1}, 1, 0, 0}), Code::kOk, "");
  std::vector<std::byte> small = Replicas::MakeBatch({{.value = "a"}});
  std::vector<std::byte> large = Replicas::MakeBatch({{.value = std::string(100, 'a')}});
  int64_t offset = 0;
  CHECK_STATUS(broker->Append(kOrders, small, Acks::kAll, kPatience, offset), Code::kOk, "");
  CHECK_STATUS(broker->Append(kOrders, large, Acks::kAll, kPatience, offset), Code::kInvalidArgument,
               "100 is the most allowed");
}

std::map<std::string, std::string> TlsProperties(const std::filesystem::path& certificates, const std::string& name) {
  return {{"security.protocol", "SSL"},
          {"ssl.truststore.location", certificates / "ca.pem"},
          {"ssl.certificate.location", certificates / (name + ".pem")},
          {"ssl.key.location", certificates / (name + ".key")}};
}

void BrokersWithCertificatesReplicate(const std::filesystem::path& directory,
                                      const std::filesystem::path& certificates) {
  Notices notices;
  Replicas::Options options = OptionsOf(1, directory, notices);
  options.properties = TlsProperties(certificates, "server");
  std::map<std::string, std::string> incomplete = options.properties;
  incomplete.erase("ssl.truststore.location");
  Refuses(options, incomplete, "needs ssl.truststore.location");
  Refuses(options, TlsProperties(certificates, "missing"), "missing");

  std::unique_ptr<Replicas> leader, follower, stranger;
  CHECK_STATUS(Replicas::Open(options, leader), Code::kOk, "");
  options = OptionsOf(2, directory, notices);
  options.properties = TlsProperties(certificates, "server");
  options.properties["log.level"] = "debug";  // tests/embed/run reads the lines
  CHECK_STATUS(Replicas::Open(options, follower), Code::kOk, "");
  CHECK_STATUS(Replicas::Open(OptionsOf(3, directory, notices), stranger), Code::kOk, "");  // without TLS
  const Replicas::State state{kOrders, {1}, {1, 2, 3}, {1, 2}, 1, 0, 0};
  for (Replicas* const broker : {leader.get(), follower.get(), stranger.get()}) {
    CHECK_STATUS(broker->SetBrokers({{1, leader->address()}}), Code::kOk, "");
    CHECK_STATUS(broker->Become(state), Code::kOk, "");
  }
  std::vector<std::byte> batch = Replicas::MakeBatch({{.value = "secret"}});
  int64_t offset = 0;
  CHECK_STATUS(leader->Append(kOrders, batch, Acks::kAll, kPatience, offset), Code::kOk, "");
  CHECK(follower->replicas().front().log_end == 1);
  WAIT_UNTIL(notices.Have("leader 1 is lost"));
  CHECK(stranger->replicas().front().log_end == 0);
}

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 3);
  const std::filesystem::path directory = argv[1];
  APropertyWithoutEffectIsNamed(directory / "properties");
  BrokersWithCertificatesReplicate(directory / "tls", argv[2]);
}
