#include "tests/sim/serve_frame.h"

#include <absl/strings/str_cat.h>

#include <span>
#include <utility>

#include "log/base/status.h"

namespace slipstream::sim {
namespace {

class PatientClient final : public WaitingClient {
 public:
  explicit PatientClient(const char* listener) { identity_.listener = listener; }

  const ClientIdentity& identity() const override { return identity_; }
  void Watch(std::function<void()>) override {}
  void Unwatch() override {}

 private:
  ClientIdentity identity_;
};

}  // namespace

asio::awaitable<absl::StatusOr<std::vector<std::byte>>> ServeFrame(RequestHandler& broker,
                                                                   std::vector<std::byte> request,
                                                                   const char* listener) {
  ByteCursor cursor(ByteSpan(request).subspan(sizeof(int32_t)));
  SLIP_CO_ASSIGN_OR_RETURN(RequestHeader header, DecodeRequestHeader(cursor));
  PatientClient client(listener);
  ServerResponse response;
  const std::span<std::byte> body = std::span(request).subspan(sizeof(int32_t) + cursor.position());
  SLIP_CO_RETURN_IF_ERROR(co_await broker.Handle(std::move(header), body, client, response));
  std::vector<std::vector<std::byte>> records;
  records.reserve(response.regions.size());
  for (size_t i = 0; i < response.regions.size(); ++i) {
    const FileRegion& region = response.regions[i];
    std::vector<std::byte>& bytes = records.emplace_back(region.in_memory.begin(), region.in_memory.end());
    if (bytes.empty()) {
      bytes.resize(region.bytes);
      const absl::StatusOr<size_t> read = region.file->ReadAt(bytes, region.position);
      if (!read.ok() || *read < bytes.size())
        co_return absl::OutOfRangeError(absl::StrCat("records end early in ", region.file->path().native()));
    }
    response.frame.splices[i].bytes = bytes;
  }
  co_return Join(response.frame);
}

}  // namespace slipstream::sim
