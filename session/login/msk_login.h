// The IAM login of Amazon MSK. The client signs a request for the action kafka-cluster:Connect, which is never sent:
// the broker checks the signature with AWS.
#pragma once

#include <absl/strings/string_view.h>

#include <chrono>
#include <string>

#include "session/http/aws_services.h"
#include "session/login/login.h"

namespace slipstream {

struct MskClient {
  bool is_bearer = false;  // sends a token under OAUTHBEARER; false: a JSON document under AWS_MSK_IAM
  std::string profile;     // "": wherever AWS's tools find keys
  AwsRole role;            // assumed with these keys, unless its `arn` is empty
  AwsKeys keys_for_role;   // instead of those that are found, unless the `id` is empty
};

LoginSource MskLogin(MskClient client);

// Returns the region in a broker's name, such as b-1.orders.abc123.c2.kafka.eu-west-1.amazonaws.com; "": it has none.
std::string RegionOfMskHost(absl::string_view host);
std::string MskBearerToken(const AwsKeys& keys, const std::string& region, std::chrono::system_clock::time_point now);
std::string MskDocument(const AwsKeys& keys, const std::string& region, const std::string& host,
                        std::chrono::system_clock::time_point now);

}  // namespace slipstream
