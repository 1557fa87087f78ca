#include "embed/node/leader/leader_service.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "embed/replicas/conversions.h"

namespace slipstream::node {
namespace {

constexpr size_t kPageBytes = 1 << 20;

Response LookUp(const Table& table, const Lookup& lookup) {
  Response response;
  size_t bytes = 0;
  const auto add = [&](std::string_view key, std::string_view value) {
    const bool is_at_limit = lookup.range.limit > 0 && std::ssize(response.values) == lookup.range.limit;
    response.has_more = is_at_limit || bytes >= kPageBytes;
    if (!response.has_more) response.values.emplace_hint(response.values.end(), key, value);
    bytes += key.size() + value.size();
    return !response.has_more;
  };
  const Status status = lookup.key ? table.Peek(*lookup.key, response.values[*lookup.key])
                                   : table.PeekScanFrom(lookup.range.prefix, lookup.range.start, add);
  return status.ok() ? std::move(response) : NotDone(status);
}

}  // namespace

void LeaderService::Serve(Request request, Respond respond) {
  if (auto* const write = std::get_if<Write>(&request)) return ServeWrite(std::move(*write), std::move(respond));
  if (auto* const lookup = std::get_if<Lookup>(&request)) return ServeLookup(std::move(*lookup), std::move(respond));
  ServeRead(std::get<ReadLog>(request), std::move(respond));
}

std::optional<LeaderService::Led> LeaderService::Admit(const Term& term, bool needs_table,
                                                       const Respond& respond) const {
  const std::shared_ptr<const Routes> routes = whereabouts_.routes();
  const Route* const route = embedded::Find(routes->partitions, term.partition);
  if (route == nullptr || route->term != term || !route->leader || route->leader->id != self_) {
    respond(NotDone(absl::StrCat("node ", self_.value, " knows another leader epoch of ", Describe(term.partition))));
  } else if (route->is_table) {
    if (std::shared_ptr<Table> table = tables_.Find(term.partition)) return Led{std::move(table)};
    respond(NotDone(absl::StrCat("node ", self_.value, " has not opened the table of ", Describe(term.partition))));
  } else if (needs_table) {
    respond(Final(Failure(Code::kRefused, absl::StrCat(term.partition.topic,
                                                       " is a log, and no table: its "
                                                       "cleanup.policy is not compact"))));
  } else {
    return Led();
  }
  return std::nullopt;
}

void LeaderService::ServeWrite(Write write, Respond respond) {
  const std::optional<Led> led = Admit(write.term, write.transaction != 0 || write.batch == nullptr, respond);
  if (!led) return;
  if (led->table == nullptr) {
    return replicas_.Append(ToAppendRequest(write), [batch = write.batch, respond = std::move(respond)](
                                                        const Status& status, const Replicas::Appended& appended) {
      respond(ToResponse(status, appended));
    });
  }

  auto writer = writers_.find(write.term.partition);
  if (writer == writers_.end() || writer->second->table() != led->table) {
    std::erase_if(writers_, [this](const auto& entry) { return entry.second->table() != tables_.Find(entry.first); });
    writer = writers_.insert_or_assign(write.term.partition, std::make_shared<TableWriter>(io_, replicas_, led->table))
                 .first;
  }
  writer->second->Submit(std::move(write), std::move(respond));
}

void LeaderService::ServeLookup(Lookup lookup, Respond respond) {
  const std::optional<Led> led = Admit(lookup.term, /*needs_table=*/true, respond);
  if (!led) return;
  auto finish = [table = led->table, lookup = std::move(lookup), respond = std::move(respond)](const Status& status) {
    respond(status.ok() ? LookUp(*table, lookup) : NotDone(status));
  };
  // Large values and a table on the disk must not hold up the thread that ends the barrier.
  led->table->AsyncBarrier(kAttemptTime,
                           [&io = io_, finish = std::move(finish)](const Status& status, int32_t) mutable {
                             asio::post(io, std::bind_front(std::move(finish), status));
                           });
}

void LeaderService::ServeRead(const ReadLog& read, Respond respond) {
  if (!Admit(read.term, /*needs_table=*/false, respond)) return;
  const Replicas::ReadRequest request{
      .partition = read.term.partition,
      .offset = read.offset,
      .bytes_max = static_cast<size_t>(std::clamp<int64_t>(read.bytes_max, 1, kRequestBytesMax)),
      .wait = std::clamp(std::chrono::milliseconds(read.wait_ms), {}, kAttemptTime),
      .leader_epoch = read.term.leader_epoch,
      .leader_only = true,
      .topic_id = ToTopicId(read.term.topic_id)};
  replicas_.Read(request, [respond = std::move(respond)](const Status& status, Replicas::Fetched& fetched) {
    if (!status.ok()) {
      const bool is_final = status.code == Code::kOutOfRange || status.code == Code::kInvalidArgument;
      return respond(is_final ? Final(status) : NotDone(status));
    }
    const bool may_have_more = fetched.records.batches.empty() && !fetched.knows_end;
    respond(may_have_more ? NotDone("the leader does not know the end of its log yet")
                          : Response{.fetched = std::move(fetched)});
  });
}

}  // namespace slipstream::node
