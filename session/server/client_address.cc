#include "session/server/client_address.h"

#include <absl/strings/str_cat.h>

#include "log/base/asio.h"

namespace slipstream {

std::string HostAsJavaWritesIt(const asio::ip::address& address) {
  if (address.is_v4()) return address.to_string();
  const asio::ip::address_v6 v6 = address.to_v6();
  if (v6.is_v4_mapped()) return asio::ip::make_address_v4(asio::ip::v4_mapped, v6).to_string();
  const asio::ip::address_v6::bytes_type bytes = v6.to_bytes();
  std::string host;
  for (size_t i = 0; i < bytes.size(); i += 2)
    absl::StrAppend(&host, i == 0 ? "" : ":", absl::Hex(bytes[i] << 8 | bytes[i + 1]));
  return host;
}

std::string DescribeClient(const asio::ip::tcp::endpoint& client) {
  return absl::StrCat("client ", client.address().to_string(), ":", client.port());
}

}  // namespace slipstream
