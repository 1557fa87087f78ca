#include "values.h"

#include <random>

namespace key_value {
namespace {

// The node applies each of its own retries once. But a client that has lost a response may ask another node, so each
// write also stores its request's id. These keys begin with a zero byte, which no user's key does.
const std::string kRequestPrefix(1, '\0'), kFirstUserKey = "\1";
constexpr auto kRequestsKept = 48h;  // twice the longest --timeout

std::string SecondsOf(std::chrono::system_clock::time_point time) {
  return std::to_string(std::chrono::system_clock::to_time_t(time));
}

std::string DescribeValue(const std::string& key, const Node::Value& value) {
  return value ? "the value is '" + *value + "'" : "there is no key '" + key + "'";
}

}  // namespace

std::string NewRequestId() {
  std::random_device random;
  return SecondsOf(std::chrono::system_clock::now()) + "-" +
         std::to_string(std::uniform_int_distribution<uint64_t>()(random));
}

Message Write(Node& node, const std::string& request_id, const std::string& key, const Node::Value& value,
              const std::optional<Node::Value>& expected) {
  if (key < kFirstUserKey) return {kFailed, "the key is empty, or begins with a zero byte"};
  const auto write = [&](Node::Transaction& tx) -> Node::Status {
    if (tx.Get(kRequestPrefix + request_id)) return {};
    if (expected && tx.Get(key) != *expected) return {Replicas::Code::kRefused, DescribeValue(key, tx.Get(key))};

    value ? tx.Put(key, *value) : tx.Delete(key);
    tx.Put(kRequestPrefix + request_id, "");
    return {};
  };
  return ToResponse(node.Update(kValues, write, kCallTimeout));
}

void ForgetOldRequests(Node& node) {
  const std::string oldest = kRequestPrefix + SecondsOf(std::chrono::system_clock::now() - kRequestsKept);
  for (Node::Page page; node.Scan(kValues, {.prefix = kRequestPrefix, .limit = 1'000}, page).ok();) {
    std::erase_if(page.entries, [&](const Node::Page::Entry& entry) { return entry.key >= oldest; });
    const auto forget = [&](Node::Transaction& tx) {
      for (const Node::Page::Entry& entry : page.entries) tx.Delete(entry.key);
      return Node::Status();
    };
    if (page.entries.empty() || !node.Update(kValues, forget).ok()) return;
  }
}

Message Get(Node& node, const std::string& key) {
  Node::Value value;
  const Node::Status status = node.Get(kValues, key, value, kCallTimeout);
  return status.ok() && !value ? Message{kFailed, DescribeValue(key, value)}
                               : ToResponse(status, value.value_or("") + "\n");
}

Message Scan(Node& node, const std::string& prefix) {
  std::string lines;
  Node::KeyRange range{prefix, kFirstUserKey};
  for (Node::Page page{.has_more = true}; page.has_more;) {
    if (const Node::Status status = node.Scan(kValues, range, page, kCallTimeout); !status.ok())
      return ToResponse(status);
    for (const auto& [key, value] : page.entries) lines.append(key).append("=").append(value).append("\n");
    if (page.has_more) range.start = page.entries.back().key + '\0';
  }
  return {kDone, lines};
}

Message ScanLocally(const Node& node, const std::string& prefix) {
  const std::shared_ptr<const slipstream::Table> table = node.table(kValues);
  if (table == nullptr) return {kRetry, "this node has no table"};

  std::string lines;
  const Node::Status status =
      table->PeekScanFrom(prefix, kFirstUserKey, [&](std::string_view key, std::string_view value) {
        lines.append(key).append("=").append(value).append("\n");
        return true;
      });
  return status.ok() ? Message{kDone, lines} : Message{kRetry, status.message};
}

}  // namespace key_value
