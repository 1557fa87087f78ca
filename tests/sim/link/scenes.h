// Scenes for a KRaft controller, each with the states that it must go through. The same ones are played against the
// model and against Kafka. Only the controller is real: the scenes send what its brokers would.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace slipstream::link_sim {

// Both return a line for each step that came to something else than expected.
std::vector<std::string> PlayScenesWithModel();
// `port`: of a controller on 127.0.0.1 that has not seen the scenes before.
std::vector<std::string> PlayScenesWithKafka(uint16_t port);

}  // namespace slipstream::link_sim
