// Node::Append. Each partition has one batch under way, and the records that come meanwhile share the next one.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "embed/node/calls/call_figures.h"
#include "embed/node/calls/caller.h"
#include "embed/node/transport/loop_thread.h"
#include "embed/replicas/record_pack.h"

namespace slipstream::node {

class Appender {
 public:
  // All outlive this. `thread` is that of `caller`, and calls each `done`.
  Appender(LoopThread& thread, Caller& caller, CallFigures& figures)
      : thread_(thread), caller_(caller), figures_(figures) {}

  // Takes `done`, unless it fails. Any thread may call it. REQUIRES: `thread` runs while WaitingBytes has any.
  Status Append(const Node::Record& record, RecordPack::Done& done);

 private:
  struct Waiting {
    Time began_at, deadline;
    size_t bytes = 0;
    bool has_ended = false;
  };
  struct Pack {
    std::unique_ptr<RecordPack> records = std::make_unique<RecordPack>();
    std::vector<Waiting> waiting = {};  // for each record
    size_t bytes = 0;
    bool is_open = true;  // for more records
  };
  struct Lane {
    std::deque<Pack> packs;  // the first is under way
    bool is_running = false;
    Producer producer;  // the thread's
  };
  using Lanes = std::map<Replicas::Partition, Lane>;

  asio::awaitable<void> Run(Lanes::iterator lane);
  Pack* BeginPack(Lane& lane);  // nullptr: there is none, and the lane has stopped
  void EndPack(Lane& lane, ByteSpan batch, const Response& response);
  // Ends the records whose time is over, while their pack still tries for others.
  asio::awaitable<void> EndOverdue();

  LoopThread& thread_;
  Caller& caller_;
  CallFigures& figures_;

  std::mutex mutex_;
  Lanes lanes_;
  bool is_watching_time_ = false;  // the thread's: EndOverdue runs
};

}  // namespace slipstream::node
