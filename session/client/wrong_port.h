// Recognises what listens on a port that does not speak plain Kafka, so that an error can name the cause and the
// remedy.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "session/security/security_config.h"

namespace slipstream {

// Describes a peer by its first four bytes, which are no frame size between 4 and `size_max`: a TLS port, an HTTP
// server or something else. `written_in`: as in SecurityConfig.
std::string DescribeWrongPort(const std::array<std::byte, 4>& begin, int32_t size_max, const std::string& written_in);
// Uses the default of SecurityConfig::written_in.
std::string DescribeWrongPort(const std::array<std::byte, 4>& begin, int32_t size_max);

// Returns advice for a peer that closes the connection without a response.
std::string WhatItMayWant(const SecurityConfig& security);

}  // namespace slipstream
