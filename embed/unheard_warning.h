// What Follower and Replicas do with a warning or an error if the embedder has set no callback for it.
#pragma once

#include <cstdio>
#include <string>

namespace slipstream {

// May wait for the reader of stderr, so call it where the callback would have run.
inline void PrintUnheardWarning(const std::string& text) {
  (void)std::fprintf(stderr, "slipstream: %s\n", text.c_str());
}

}  // namespace slipstream
