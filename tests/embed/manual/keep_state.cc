// Runs the manual's Write, Read and Transfer on a log with a replaced and a deleted key, in the working directory.
#include "keep_state_in_a_table.inc"
// This one needs the names of the first.
#include "read_modify_and_write.inc"

int main() {
  Replicas::Options options{1, "manual", {"log"}, "127.0.0.1:0"};
  options.on_isr_changes = [](const auto&) {};
  const Replicas::State state{.partition = kAccounts, .topic_id = {1}, .replicas = {1}, .isr = {1}, .leader = 1};
  std::unique_ptr<Replicas> replicas;
  std::unique_ptr<Table> table;
  if (!Replicas::Open(options, replicas).ok() || !replicas->Become(state).ok()) return 1;
  if (!OpenTable(*replicas, table).ok()) return 2;

  for (const Replicas::Record& record : {Replicas::Record{"a", "1"}, {"b", "2"}, {"a", "3"}, {"b", std::nullopt}}) {
    std::optional<std::string> value;
    if (!Write(*replicas, {record}).status.ok() || !Read(*table, *record.key, value).ok()) return 3;
    if (value != record.value) return 4;
  }

  std::optional<std::string> balance;
  if (!Transfer(*replicas, *table, "a", "b", 2).ok() || !Read(*table, "b", balance).ok()) return 5;
  return balance == "2" ? 0 : 6;
}
