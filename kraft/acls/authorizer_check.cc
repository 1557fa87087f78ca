#include "kraft/acls/authorizer_check.h"

#include "log/status.h"
#include "session/wire/messages/describe_acls.h"

namespace slipstream {

// An authorizer without ACLs leaves no trace in the metadata log. But only without an authorizer is the response
// SECURITY_DISABLED.
asio::awaitable<absl::Status> CheckNoAuthorizer(ControllerConnection& controller) {
  DescribeAclsResponse response;
  const DescribeAclsRequest request{.resource_type_filter = AclResourceType::kCluster};
  SLIP_CO_RETURN_IF_ERROR(co_await controller.Call(request, response));
  if (response.error_code == KafkaError::kSecurityDisabled) co_return absl::OkStatus();
  co_return absl::FailedPreconditionError(
      "the cluster has an authorizer, and this broker would let every client do everything: set authorizer.class.name "
      "and super.users as for the other brokers, or use --mode passive");
}

}  // namespace slipstream
