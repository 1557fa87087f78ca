#include "mirror/plan/advice.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fetcher/topic_patterns.h"
#include "log/status.h"
#include "session/login/login.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsListedMax = 5;

// Returns the name under which a cluster's ACLs know the client.
std::string PrincipalOf(const SecurityConfig& security) {
  if (security.uses_sasl()) return security.sasl.username.empty() ? "NAME" : security.sasl.username;
  return security.uses_tls() && security.tls.has_certificate() ? "SUBJECT" : "ANONYMOUS";
}

void NoteRights(const MetadataResponseTopic& topic, const std::vector<AclOperation>& operations, TopicRights& rights) {
  const std::string name = topic.name.value_or("");
  if (topic.error_code == KafkaError::kTopicAuthorizationFailed) {
    rights.hidden.push_back(name);
  } else if (topic.error_code == KafkaError::kUnknownTopicOrPartition) {
    rights.missing.push_back(name);
  } else if (topic.topic_authorized_operations == kAuthorizedOperationsNotAsked) {
    rights.are_reported = false;
  } else {
    for (const AclOperation operation : operations)  // one bit for each
      if ((topic.topic_authorized_operations >> static_cast<int>(operation) & 1) == 0)
        rights.refused[operation].push_back(name);
  }
}

}  // namespace

std::string HowToAllow(const Endpoint& broker, const SecurityConfig& security, const std::vector<std::string>& topics) {
  return HowToAllow(broker, security, {"Read"}, {.names = topics});
}

std::string HowToAllow(const Endpoint& broker, const SecurityConfig& security,
                       const std::vector<std::string>& operations, const AclResources& resources) {
  if (security.sasl.login != nullptr && !security.sasl.login->source().how_to_allow.empty())
    return security.sasl.login->source().how_to_allow;
  const std::string principal = PrincipalOf(security);
  std::string command =
      absl::StrCat("allow it with kafka-acls --bootstrap-server ", broker.ToString(),
                   security.protocol == SecurityProtocol::kPlaintext ? "" : " --command-config ADMIN.properties",
                   " --add --allow-principal 'User:", principal, "'");
  for (const std::string& operation : operations) absl::StrAppend(&command, " --operation ", operation);
  if (resources.are_prefixes) absl::StrAppend(&command, " --resource-pattern-type prefixed");
  const std::vector<std::string>& names = resources.names;
  for (size_t i = 0; i < std::min(names.size(), kTopicsListedMax); ++i)
    absl::StrAppend(&command, " ", resources.flag, " '", names[i], "'");
  if (names.size() > kTopicsListedMax) absl::StrAppend(&command, " ...");
  if (principal == "SUBJECT") absl::StrAppend(&command, ", where SUBJECT is that of this client's certificate");
  return command;
}

std::string ListTopics(const std::vector<std::string>& topics) { return ListSomeNames(topics, kTopicsListedMax); }

asio::awaitable<absl::Status> AskForRights(Admin& cluster, std::vector<std::string> topics,
                                           std::vector<AclOperation> operations, TopicRights& rights) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await cluster.DescribeTopicRights(std::move(topics)));
  for (const MetadataResponseTopic& topic : described) NoteRights(topic, operations, rights);
  co_return absl::OkStatus();
}

}  // namespace slipstream
