// A Table on RocksDB through the installed libraries: table_on_rocksdb DIRECTORY
#include <slipstream/table.h>

using slipstream::Replicas, slipstream::Table;

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  const std::filesystem::path directory = argv[1];
  const std::chrono::minutes timeout(1);

  Replicas::Options options{1, "installed", {directory / "log"}, "127.0.0.1:0"};
  options.on_isr_changes = [](const auto&) {};
  const Replicas::State state{.partition = {"table", 0}, .topic_id = {1}, .replicas = {1}, .isr = {1}, .leader = 1};
  std::unique_ptr<Replicas> replicas;
  if (!Replicas::Open(options, replicas).ok() || !replicas->Become(state).ok()) return 3;
  std::vector<std::byte> batch = Replicas::MakeBatch({{.key = "a", .value = "1"}});
  int64_t offset = 0;
  if (!replicas->Append(state.partition, batch, Replicas::Acks::kAll, timeout, offset).ok()) return 4;

  for (const uint64_t records : {1, 0}) {  // the second Open continues
    std::unique_ptr<Table> table;
    std::optional<std::string> value;
    if (!Table::Open(*replicas, {state.partition, directory / "table", Table::OnRocksDb()}, table).ok()) return 5;
    if (!table->Get("a", timeout, value).ok()) return 6;
    if (value != "1" || table->progress().records != records) return 7;
  }
  return 0;
}
