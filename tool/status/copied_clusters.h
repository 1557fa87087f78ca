// Which clusters a run copies between, as its status names them.
#pragma once

#include <string>
#include <vector>

#include "session/endpoint.h"

namespace slipstream {

// Addresses as the user gave them: "east1:9092,east2:9092".
struct CopiedClusters {
  std::string flow;  // of a mirror with a configuration file: "east->west"
  std::string source;
  std::string target;  // "": the records go to files
};

CopiedClusters DescribeClusters(std::string flow, const std::vector<Endpoint>& source,
                                const std::vector<Endpoint>& target = {});

}  // namespace slipstream
