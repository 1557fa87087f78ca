// Creates a topic with three replicas; a producer and a consumer, which go on when brokers die:
//   client CONTROLLER_PORT create TOPIC PARTITIONS
//   client CONTROLLER_PORT produce TOPIC COUNT   writes the numbers below COUNT, and prints the acknowledged ones
//   client CONTROLLER_PORT consume TOPIC COUNT   prints the topic's values, until it has seen COUNT different ones
#include <chrono>
#include <cstdio>
#include <set>

#include "network.h"
#include "text.h"

class Client {
 public:
  Client(int controller_port, std::string topic) : controller_port_(controller_port), topic_(std::move(topic)) {}

  // Returns how many partitions the topic has.
  int32_t Refresh() {
    cluster_ = {};
    std::istringstream(Ask(controller_port_, "describe").value_or("")) >> cluster_;
    int32_t partitions = 0;
    while (cluster_.partitions.contains({topic_, partitions})) ++partitions;
    return partitions;
  }

  // Waits until there are three brokers.
  void Create(const std::string& partitions) {
    for (; Refresh() == 0; std::this_thread::sleep_for(std::chrono::milliseconds(100)))
      Ask(controller_port_, "create " + topic_ + ' ' + partitions + " 3");
  }

  // Sends a request to the leader of a partition, until one responds without an error.
  std::string AskLeader(const std::string& what, int32_t partition, const std::string& argument) {
    const std::string request = what + ' ' + topic_ + ' ' + std::to_string(partition) + ' ' + argument;
    for (;; Refresh()) {
      const auto leader = cluster_.brokers.find(cluster_.partitions[{topic_, partition}].leader);
      if (leader != cluster_.brokers.end())
        if (const auto response = Ask(leader->second.client_port, request); response && !response->starts_with("error"))
          return *response;
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }

 private:
  const int controller_port_;
  const std::string topic_;
  ClusterState cluster_;
};

int main(int argc, char** argv) {
  if (argc != 5)
    return std::fprintf(stderr, "usage: client CONTROLLER_PORT create|produce|consume TOPIC COUNT\n"), EXIT_FAILURE;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  Client client(std::atoi(argv[1]), argv[3]);
  const std::string what = argv[2];
  if (what == "create") return client.Create(argv[4]), EXIT_SUCCESS;
  const int32_t partitions = client.Refresh();
  const auto count = static_cast<size_t>(std::atoi(argv[4]));
  if (partitions == 0) return std::fprintf(stderr, "client: there is no topic %s\n", argv[3]), EXIT_FAILURE;
  if (what == "produce") {
    for (size_t number = 0; number < count; ++number) {
      client.AskLeader("produce", static_cast<int32_t>(number) % partitions, std::to_string(number));
      std::printf("%zu\n", number);
    }
    return EXIT_SUCCESS;
  }
  std::vector<int64_t> next(static_cast<size_t>(partitions));
  std::set<std::string> seen;  // a record whose producer got no response may be there twice
  for (int32_t partition = 0; seen.size() < count; partition = (partition + 1) % partitions) {
    int64_t& offset = next[static_cast<size_t>(partition)];
    std::istringstream response(client.AskLeader("consume", partition, std::to_string(offset)));
    std::string word;
    response >> word >> offset;
    while (response >> word)
      if (seen.insert(word).second) std::printf("%s\n", word.c_str());
  }
}
