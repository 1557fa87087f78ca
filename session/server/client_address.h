// Names for the other end of a connection.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include <string>

namespace slipstream {

// Returns the address as Java writes it, and so ACLs: without "::", and IPv4 as such.
std::string HostAsJavaWritesIt(const boost::asio::ip::address& address);
// Returns "client 10.0.0.1:51234".
std::string DescribeClient(const boost::asio::ip::tcp::endpoint& client);

}  // namespace slipstream
