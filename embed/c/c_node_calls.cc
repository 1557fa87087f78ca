// The functions of slipstream/c/node.h that read and write.
#include <algorithm>
#include <optional>
#include <utility>

#include "embed/c/node_handle.h"

struct slipstream_transaction {
  slipstream::c::SharedNode* shared = nullptr;
  slipstream::Node::Transaction* transaction = nullptr;
};

namespace slipstream::c {
namespace {

struct OwnedTransaction final : Allocated<slipstream_transaction> {
  std::shared_ptr<SharedNode> shared;
  std::optional<Node::Transaction> transaction;
};

SharedNode& NodeOf(slipstream_transaction* transaction) {
  return NeedOpen(Need(transaction, "transaction").shared, "transaction");
}

Node::Transaction& NeedTransaction(slipstream_transaction* transaction) {
  NodeOf(transaction);
  return *transaction->transaction;
}

slipstream_page* ShowPage(Node::Page page) {
  struct ShownPage final : Allocated<slipstream_page> {
    Node::Page page;
    std::vector<slipstream_entry> entries;
  };
  auto owner = std::make_unique<ShownPage>();
  owner->page = std::move(page);
  for (const auto& [key, value] : owner->page.entries)
    owner->entries.push_back({{key.data(), key.size()}, {value.data(), value.size()}});
  *owner->shown() = {sizeof(slipstream_page), owner->page.has_more ? 1 : 0, owner->entries.data(),
                     owner->entries.size()};
  return owner.release()->shown();
}

slipstream_batches* ShowFetched(Replicas::Fetched& fetched) {
  return ShowBatches({.batches = std::move(fetched.records.batches),
                      .next_offset = fetched.records.next_offset,
                      .offset = fetched.offset});
}

// Has one `Take` for the result of each call.
class NodeEvent final : public Event {
 public:
  using Event::Event;
  ~NodeEvent() override { slipstream_free(result_); }

  void Take() {}
  void Take(int64_t offset) { appended_.offset = offset; }
  void Take(Replicas::Fetched& fetched) { shown()->batches = Own(ShowFetched(fetched)); }
  void Take(Node::Page& page) { shown()->page = Own(ShowPage(std::move(page))); }
  void Take(Node::Value& value) {
    Node::Page page;
    if (value) page.entries.push_back({"", *std::move(value)});
    Take(page);
  }
  void ShowAppended() { shown()->appended = &appended_; }

 private:
  template <class Shown>
  Shown* Own(Shown* result) {
    result_ = result;
    return result;
  }

  void* result_ = nullptr;
  slipstream_appended appended_{
      .size = sizeof(slipstream_appended), .offset = -1, .log_append_time = -1, .log_start = -1};
};

// `begin(done)` starts the call. `done` has only two pointers, so a std::function allocates nothing for it.
void BeginOnNode(SharedNode& shared, int32_t kind, uint64_t tag, const auto& begin) {
  auto event = std::make_unique<NodeEvent>(kind, tag);
  if (kind == SLIPSTREAM_EVENT_APPENDED) event->ShowAppended();
  const std::shared_lock guard(shared.beginning);
  if (shared.is_closed) RefuseClosed();

  begin([queue = &shared.events, waiting = event.get()](const Node::Status& status, auto&&... result) {
    waiting->SetResult(status);
    if (status.ok()) waiting->Take(result...);
    queue->Push(std::unique_ptr<Event>(waiting));
  });
  event.release();  // NOLINT(bugprone-unused-return-value): `done` owns it
}

Node::Record ReadNodeRecord(const slipstream_partition* partition, const slipstream_record* record,
                            int32_t timeout_ms) {
  Replicas::RecordRequest read;
  ReadRecord(ReadStruct(record, "record"), read);
  return {ReadPartition(partition), read.key, read.value, read.timestamp, std::move(read.headers),
          ReadTimeout(timeout_ms)};
}

Node::ReadRequest ReadNodeRead(const slipstream_partition* partition, int64_t offset, int32_t wait_ms,
                               int32_t timeout_ms) {
  return {.partition = ReadPartition(partition),
          .offset = offset,
          .wait = ReadDuration(wait_ms, "wait_ms"),
          .timeout = ReadTimeout(timeout_ms)};
}

Node::KeyRange ReadNodeRange(const slipstream_key_range* range) {
  const slipstream_key_range given = ReadStruct(range, "range");
  return {std::string(ReadKey(given.prefix.data, given.prefix.length, "prefix.data")),
          std::string(ReadKey(given.start.data, given.start.length, "start.data")),
          static_cast<int32_t>(std::min<uint32_t>(given.limit, INT32_MAX))};
}

}  // namespace

extern "C" {

slipstream_code slipstream_node_append(slipstream_node* node, const slipstream_partition* partition,
                                       const slipstream_record* record, int32_t timeout_ms, int64_t* offset,
                                       slipstream_error* error) {
  return Call(error, [&] {
    Need(offset, "offset") = -1;
    Check(NeedNode(node).node->Append(ReadNodeRecord(partition, record, timeout_ms), *offset));
  });
}

slipstream_code slipstream_node_begin_append(slipstream_node* node, uint64_t tag, const slipstream_partition* partition,
                                             const slipstream_record* record, int32_t timeout_ms,
                                             slipstream_error* error) {
  return Call(error, [&] {
    SharedNode& shared = NeedNode(node);
    BeginOnNode(shared, SLIPSTREAM_EVENT_APPENDED, tag,
                [&](auto done) { shared.node->Append(ReadNodeRecord(partition, record, timeout_ms), done); });
  });
}

slipstream_code slipstream_node_read(slipstream_node* node, const slipstream_partition* partition, int64_t offset,
                                     int32_t wait_ms, int32_t timeout_ms, slipstream_batches** batches,
                                     slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(batches, "batches");
    Replicas::Fetched fetched;
    Check(NeedNode(node).node->Read(ReadNodeRead(partition, offset, wait_ms, timeout_ms), fetched));
    *batches = ShowFetched(fetched);
  });
}

slipstream_code slipstream_node_begin_read(slipstream_node* node, uint64_t tag, const slipstream_partition* partition,
                                           int64_t offset, int32_t wait_ms, int32_t timeout_ms,
                                           slipstream_error* error) {
  return Call(error, [&] {
    SharedNode& shared = NeedNode(node);
    BeginOnNode(shared, SLIPSTREAM_EVENT_DONE, tag,
                [&](auto done) { shared.node->Read(ReadNodeRead(partition, offset, wait_ms, timeout_ms), done); });
  });
}

slipstream_code slipstream_node_get(slipstream_node* node, const slipstream_partition* table, const char* key,
                                    size_t key_length, int32_t timeout_ms, slipstream_bytes** value,
                                    slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(value, "value");
    Node::Value found;
    Check(NeedNode(node).node->Get(ReadPartition(table), ReadKey(key, key_length, "key"), found,
                                   ReadTimeout(timeout_ms)));
    *value = ShowValue(std::move(found));
  });
}

slipstream_code slipstream_node_begin_get(slipstream_node* node, uint64_t tag, const slipstream_partition* table,
                                          const char* key, size_t key_length, int32_t timeout_ms,
                                          slipstream_error* error) {
  return Call(error, [&] {
    SharedNode& shared = NeedNode(node);
    BeginOnNode(shared, SLIPSTREAM_EVENT_DONE, tag, [&](auto done) {
      shared.node->Get(ReadPartition(table), ReadKey(key, key_length, "key"), ReadTimeout(timeout_ms), done);
    });
  });
}

slipstream_code slipstream_node_scan(slipstream_node* node, const slipstream_partition* table,
                                     const slipstream_key_range* range, int32_t timeout_ms, slipstream_page** page,
                                     slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(page, "page");
    Node::Page found;
    Check(NeedNode(node).node->Scan(ReadPartition(table), ReadNodeRange(range), found, ReadTimeout(timeout_ms)));
    *page = ShowPage(std::move(found));
  });
}

slipstream_code slipstream_node_begin_scan(slipstream_node* node, uint64_t tag, const slipstream_partition* table,
                                           const slipstream_key_range* range, int32_t timeout_ms,
                                           slipstream_error* error) {
  return Call(error, [&] {
    SharedNode& shared = NeedNode(node);
    BeginOnNode(shared, SLIPSTREAM_EVENT_DONE, tag, [&](auto done) {
      shared.node->Scan(ReadPartition(table), ReadNodeRange(range), ReadTimeout(timeout_ms), done);
    });
  });
}

slipstream_code slipstream_transaction_new(slipstream_node* node, const slipstream_partition* table, int32_t timeout_ms,
                                           slipstream_transaction** transaction, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(transaction, "transaction");
    auto owner = std::make_unique<OwnedTransaction>();
    owner->transaction.emplace(*NeedNode(node).node, ReadPartition(table), ReadTimeout(timeout_ms));
    owner->shared = node->shared;
    *owner->shown() = {owner->shared.get(), &*owner->transaction};
    *transaction = owner.release()->shown();
  });
}

slipstream_code slipstream_transaction_get(slipstream_transaction* transaction, const char* key, size_t key_length,
                                           slipstream_bytes** value, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(value, "value");
    Node::Transaction& open = NeedTransaction(transaction);
    Node::Value found = open.Get(ReadKey(key, key_length, "key"));
    Check(open.status());
    *value = ShowValue(std::move(found));
  });
}

slipstream_code slipstream_transaction_try_get(slipstream_transaction* transaction, const char* key, size_t key_length,
                                               bool* is_known, slipstream_bytes** value, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(value, "value");
    NeedResult(is_known, "is_known");
    Node::Value found;
    *is_known = NeedTransaction(transaction).TryGet(ReadKey(key, key_length, "key"), found);
    *value = ShowValue(std::move(found));
  });
}

slipstream_code slipstream_transaction_begin_get(slipstream_transaction* transaction, uint64_t tag, const char* key,
                                                 size_t key_length, slipstream_error* error) {
  return Call(error, [&] {
    BeginOnNode(NodeOf(transaction), SLIPSTREAM_EVENT_DONE, tag,
                [&](auto done) { transaction->transaction->Get(ReadKey(key, key_length, "key"), done); });
  });
}

slipstream_code slipstream_transaction_set(slipstream_transaction* transaction, const char* key, size_t key_length,
                                           const char* value, size_t value_length, slipstream_error* error) {
  return Call(error, [&] {
    Node::Transaction& open = NeedTransaction(transaction);
    if (value == nullptr && value_length == 0) return open.Delete(ReadKey(key, key_length, "key"));
    open.Put(ReadKey(key, key_length, "key"), ReadKey(value, value_length, "value"));
  });
}

slipstream_code slipstream_transaction_drop_writes(slipstream_transaction* transaction, slipstream_error* error) {
  return Call(error, [&] { NeedTransaction(transaction).DropWrites(); });
}

slipstream_code slipstream_transaction_commit(slipstream_transaction* transaction, slipstream_error* error) {
  return Call(error, [&] { Check(NeedTransaction(transaction).Commit()); });
}

slipstream_code slipstream_transaction_begin_commit(slipstream_transaction* transaction, uint64_t tag,
                                                    slipstream_error* error) {
  return Call(error, [&] {
    BeginOnNode(NodeOf(transaction), SLIPSTREAM_EVENT_DONE, tag,
                [&](auto done) { transaction->transaction->Commit(done); });
  });
}

}  // extern "C"
}  // namespace slipstream::c
