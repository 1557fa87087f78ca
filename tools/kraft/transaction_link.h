// Asks the coordinators of transactions, which are other brokers of the cluster, about partitions that this one leads.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/transactions.h"
#include "log/base/asio.h"
#include "session/client/client_config.h"
#include "session/client/reopening_connection.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {

// Used on one thread.
class TransactionLink final : public TransactionCoordinators {
 public:
  // `io` and `image` outlive this. `listener`: where brokers reach each other.
  TransactionLink(asio::io_context& io, ClientConfig client, const ClusterImage& image, std::string listener,
                  BrokerId self)
      : io_(io), client_(std::move(client)), image_(image), listener_(std::move(listener)), self_(self) {}

  asio::awaitable<std::vector<KafkaError>> TakePart(TransactionalProducer producer,
                                                    std::vector<TopicPartition> partitions, bool add) override;
  void Close();

 private:
  // Returns an open connection to the coordinator; nullptr: there is none now.
  asio::awaitable<std::shared_ptr<Connection>> Reach(std::string transactional_id);

  asio::io_context& io_;
  const ClientConfig client_;
  const ClusterImage& image_;
  const std::string listener_;
  const BrokerId self_;
  std::map<BrokerId, ReopeningConnection> coordinators_;
  bool closed_ = false;
};

}  // namespace slipstream
