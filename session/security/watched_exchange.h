// A SaslExchange that wants to know what the broker made of it.
#pragma once

#include <string>

#include "session/security/sasl_exchange.h"

namespace slipstream {

// `broker`: HOST:PORT.
class WatchedExchange : public SaslExchange {
 public:
  virtual void OnAccepted(const std::string& broker) = 0;
  // Returns true if this broker has accepted the login before. The settings were right then, so trying again may help.
  virtual bool OnRefused(const std::string& broker) = 0;
};

}  // namespace slipstream
