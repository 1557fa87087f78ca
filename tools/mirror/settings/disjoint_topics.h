// Decides whether two flows can ever select the same topic. Pure.
#pragma once

#include "fetcher/topic_patterns.h"

namespace slipstream {

// Returns true if no name can match both, as with different plain names, or "eu-.*" and "us-.*". Returns false in
// doubt.
bool AreDisjoint(const TopicPatterns& one, const TopicPatterns& other);

}  // namespace slipstream
