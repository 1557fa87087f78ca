// Stands by for the store's lock, and runs a Cluster while it has it.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "embed/node/controller/controller_store.h"
#include "embed/node/controller/reply_boxes.h"
#include "fetcher/follow_notice.h"
#include "session/client/port_watch.h"

namespace slipstream::node {

// Has a thread of its own. Any thread may call its functions, and only Stop waits.
class StandbyController {
 public:
  using Notice = std::function<void(NoticeSeverity severity, std::string text)>;

  // `whereabouts` outlives this, and learns who the controller is.
  StandbyController(Peer self, Cluster::Options options, std::unique_ptr<ControllerStore> store,
                    Whereabouts& whereabouts, Notice notice);
  ~StandbyController() { Stop(); }

  void Serve(Request request, Respond respond);  // a request for the controller
  void OnRefusal(BrokerId node, PortRefusal refusal);
  void LookAgain();  // the controller does not respond, so another node may have the lock
  void Stop();       // frees the lock

 private:
  struct Inbox {
    std::vector<std::pair<Request, Respond>> requests;
    std::map<BrokerId, PortRefusal> refusals;
    bool has_news = false;
  };
  struct Decided {
    Response response;
    Respond respond;
  };

  void Run();
  Inbox TakeInbox(std::chrono::milliseconds wait_max);
  void Pause(std::chrono::milliseconds time);
  bool IsStopping();
  void SetActive(bool is_active);
  void ReportStore(const absl::Status& status);

  absl::Status Control();  // returns why it has ended; OK: Stop was called
  std::vector<Decided> Decide(Inbox inbox, Cluster& cluster, ReplyBoxes& boxes);
  absl::Status StoreAndReply(Cluster& cluster, ReplyBoxes& boxes);
  bool ShouldGiveWay(const Cluster& cluster);

  const Peer self_;
  const Cluster::Options options_;
  const std::unique_ptr<ControllerStore> store_;
  Whereabouts& whereabouts_;
  const Notice notice_;

  // The thread's.
  Time heard_others_at_;
  bool has_given_way_ = false;  // and has heard no other node since

  std::mutex mutex_;
  std::condition_variable changed_;
  Inbox inbox_;
  bool is_active_ = false, is_stopping_ = false;
  std::thread thread_;
};

}  // namespace slipstream::node
