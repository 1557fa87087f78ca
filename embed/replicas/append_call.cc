#include "embed/replicas/append_call.h"

#include <algorithm>
#include <memory>

#include "embed/replicas/led_appends.h"

namespace slipstream {
namespace {

AppendTerms TermsOf(const Replicas::AppendRequest& request) {
  return {.timeout = std::chrono::milliseconds(std::clamp<int64_t>(request.timeout.count(), 0, INT32_MAX)),
          .leader_epoch = LeaderEpoch{request.leader_epoch},
          .version = request.version,
          .acks = static_cast<int16_t>(request.acks == Replicas::Acks::kAll ? -1 : 1),
          .flush = request.flush,
          .has_transactional_id = !request.transactional_id.empty()};
}

void CallDoneAndDelete(AppendCall& call) {
  const PartitionProduceResponse& response = call.response;
  Replicas::Appended appended{.offset = response.base_offset.value,
                              .log_append_time = response.log_append_time_ms.value,
                              .log_start = response.log_start_offset.value};
  for (const BatchIndexAndErrorMessage& record : response.record_errors)
    appended.invalid_records.push_back(record.batch_index);

  const std::unique_ptr<AppendCall> owner(&call);
  call.in_calls.unlink();
  if (call.pack != nullptr) {
    call.pack->Report(call.status, appended.offset);
  } else if (Replicas::AppendResult* const result = call.result) {
    *result = {std::move(call.status), std::move(appended)};
    call.done(result->status, result->appended);
  } else if (call.done) {
    call.done(call.status, appended);
  }
}

}  // namespace

AppendCall::AppendCall(Replicas::AppendRequest&& asked, Done&& on_done)
    : BatchAppend(asked.batch, TermsOf(asked), response), request(std::move(asked)), done(std::move(on_done)) {}

void AppendCall::FinishPack() {
  Replace(pack->Finish());
  request.batch = batch();
}

void AppendCall::OnStage(Stage /*before*/) { shard->OnStage(*this); }

void AppendCalls::Report(EmbedderCalls& embedder) {
  size_t for_embedder = 0;  // at the front
  for (auto next = begin(); next != end();) {
    AppendCall& call = *next++;
    if (!call.reports_at_once && (call.done || call.pack != nullptr)) {
      ++for_embedder;
      continue;
    }
    if (call.reports_at_once) PostFirst(std::exchange(for_embedder, 0), embedder);
    CallDoneAndDelete(call);
  }
  PostFirst(for_embedder, embedder);
}

void AppendCalls::PostFirst(size_t count, EmbedderCalls& embedder) {
  if (count == 0) return;
  const auto posted = std::make_shared<AppendCalls>();
  size_t callbacks = 0;
  for (size_t i = 0; i < count; ++i) {
    callbacks += front().callers();
    posted->Take(front());
  }

  try {
    embedder.PostResults(
        [posted] {
          while (!posted->empty()) CallDoneAndDelete(posted->front());
        },
        callbacks);
  } catch (...) {
    calls_.splice(begin(), posted->calls_);
    throw;
  }
}

}  // namespace slipstream
