// Writes three records and reads them, for a process that loads this library.
#include <slipstream/follower.h>
#include <slipstream/records.h>
#include <slipstream/replicas.h>
#include <slipstream/version.h>

#if !SLIPSTREAM_VERSION_AT_LEAST(0, 1, 0) || SLIPSTREAM_VERSION_AT_LEAST(1000, 0, 0)
#error "the version is wrong"
#endif

using slipstream::Replicas;

// Returns how many records it has read, or -1.
extern "C" int WriteAndRead(const char* directory) {
  std::unique_ptr<slipstream::Follower> follower;
  if (slipstream::Follower::Start({}, follower).code != slipstream::Follower::Code::kInvalidOptions) return -1;
  Replicas::Options options;
  options.broker_id = 1;
  options.cluster_id = "module";
  options.log_dirs = {directory};
  options.listen = "127.0.0.1:0";
  options.on_isr_changes = [](const std::vector<Replicas::IsrChange>&) {};
  std::unique_ptr<Replicas> replicas;
  if (!Replicas::Open(options, replicas).ok()) return -1;
  const Replicas::Partition orders{"orders", 0};
  if (!replicas->Become({orders, {1}, {1}, {1}, 1, 0, 0}).ok()) return -1;
  std::vector<std::byte> batch = Replicas::MakeBatch({{.value = "a"}, {.value = "b"}, {.value = "c"}});
  int64_t offset = 0;
  if (!replicas->Append(orders, batch, Replicas::Acks::kAll, std::chrono::seconds(10), offset).ok()) return -1;
  Replicas::Fetched fetched;
  if (!replicas->Read(orders, 0, 1 << 20, fetched).ok()) return -1;
  slipstream::RecordReader reader(fetched);
  int count = 0;
  for (slipstream::RecordReader::Record record; reader.Next(record);) ++count;
  return reader.error().empty() ? count : -1;
}
