// Reads the small JSON objects that token servers and the services of AWS send.
#pragma once

#include <absl/strings/string_view.h>

#include <map>
#include <string>

#include "session/http/web_client.h"

namespace slipstream {

// Returns the texts and numbers in an object, as text. Those of inner objects have names such as "outer.inner". Empty:
// `text` is no JSON object.
std::map<std::string, std::string> ReadJsonFields(absl::string_view text);
std::string WriteJsonFields(const NamedValues& fields);

}  // namespace slipstream
