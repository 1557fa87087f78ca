#include "embed/node/transport/peers.h"

#include <absl/strings/str_cat.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>
#include <atomic>
#include <utility>

#include "log/base/status.h"
#include "session/wire/messages/envelope.h"

namespace slipstream::node {
namespace {

constexpr size_t kSendersMax = 16;  // for each node
constexpr size_t kLettersMax = 256;
constexpr size_t kLetterBytesMax = 4 << 20;  // an envelope takes no more once it has this, in either direction
constexpr std::chrono::milliseconds kWantedCheckInterval{50};

// These would hold up the requests beside them.
bool MayWaitForNews(const Request& request) {
  const auto* const read = std::get_if<ReadLog>(&request);
  return std::holds_alternative<AwaitReplies>(request) || (read != nullptr && read->wait_ms > 0);
}

}  // namespace

absl::Status ServeEnvelope(ByteSpan data, const Serve& serve, std::function<void(Bytes)> done) {
  SLIP_ASSIGN_OR_RETURN(std::vector<Request> requests, DecodeRequests(data));
  if (requests.empty() || requests.size() > kLettersMax)
    return absl::DataLossError(absl::StrCat("an envelope with ", requests.size(), " requests"));

  struct Gathered {
    std::vector<Response> responses;
    std::atomic<size_t> missing;
    std::function<void(Bytes)> done;
    std::atomic<size_t> bytes{0};
  };
  const auto all = std::make_shared<Gathered>(std::vector<Response>(requests.size()), requests.size(), std::move(done));
  for (size_t place = 0; place < requests.size(); ++place) {
    const bool is_write = std::holds_alternative<Write>(requests[place]);
    serve(std::move(requests[place]), [all, place, is_write](Response response) {
      const size_t bytes =
          (response.values.empty() ? 0 : SizeOf(response.values)) + response.fetched.records.batches.size();
      if (bytes > 0 && all->bytes.fetch_add(bytes) > kLetterBytesMax) {
        response.values.clear();  // those of a conflict only save a read
        if (!is_write) response = NotDone("other responses have filled the envelope");
      }
      all->responses[place] = std::move(response);
      if (--all->missing == 0) all->done(EncodeResponses(all->responses));
    });
  }
  return absl::OkStatus();
}

Peers::Peers(asio::io_context& io, Config config) : io_(io), config_(std::move(config)) {
  // A write may wait for a barrier, and then for the replicas.
  config_.client.request_timeout = 3 * kAttemptTime;
  config_.client.socket_connection_setup_timeout = 2 * kAttemptTime;
  config_.client.response_bytes_max = 1 << 30;
}

void Peers::Close() {
  is_closed_ = true;
  for (const std::shared_ptr<Connection>& connection : busy_) connection->Close();
  for (auto& [peer, line] : lines_)
    for (const std::shared_ptr<Connection>& connection : std::exchange(line.idle, {})) connection->Close();
}

void Peers::Send(const Peer& to, Line& line, int64_t number, Request request, Respond respond) {
  if (to.id == config_.self) return config_.serve_here(std::move(request), std::move(respond));

  Letter letter{Encode(request), std::move(respond)};
  if (MayWaitForNews(request)) return asio::co_spawn(io_, Exchange(to, line, {std::move(letter)}), RethrowException{});
  line.waiting.emplace_hint(line.waiting.end(), number, std::move(letter));
  AddSender(to, line);
}

void Peers::AddSender(const Peer& to, Line& line) {
  if (line.waiting.empty() || line.senders == kSendersMax || std::exchange(line.is_sender_starting, true)) return;
  ++line.senders;
  asio::co_spawn(io_, SendWaiting(to, line), RethrowException{});
}

asio::awaitable<void> Peers::SendWaiting(Peer to, Line& line) {
  co_await LetOthersRun();  // they may have requests too
  line.is_sender_starting = false;
  while (!line.waiting.empty()) {
    std::vector<Letter> letters;
    for (size_t bytes = 0; !line.waiting.empty() && letters.size() < kLettersMax && bytes < kLetterBytesMax;) {
      letters.push_back(std::move(line.waiting.extract(line.waiting.begin()).mapped()));
      bytes += letters.back().request.size();
    }
    AddSender(to, line);
    co_await Exchange(to, line, std::move(letters));
  }
  --line.senders;
}

asio::awaitable<absl::Status> Peers::Connect(const Peer& to, Line& line, std::shared_ptr<Connection>& connection) {
  if (is_closed_) co_return absl::CancelledError("closed");
  while (!line.idle.empty()) {
    connection = std::move(line.idle.back());
    line.idle.pop_back();
    if (connection->IsUsable()) {
      busy_.insert(connection);
      co_return absl::OkStatus();
    }
    connection->Close();
  }

  connection = Connection::Create(io_.get_executor(), to.endpoint, config_.client);
  connection->Expect(config_.cluster_id, to.id);
  busy_.insert(connection);
  co_return co_await connection->Open();
}

asio::awaitable<void> Peers::Exchange(Peer to, Line& line, std::vector<Letter> letters) {
  std::shared_ptr<Connection> connection;
  absl::Status status = co_await Connect(to, line, connection);
  const Outcome after_error = status.ok() ? Outcome::kUnknown : Outcome::kNotDone;

  std::vector<std::string> requests;
  for (Letter& letter : letters) requests.push_back(std::move(letter.request));
  const EnvelopeRequest request{.request_data = JoinRequests(std::exchange(requests, {}))};
  EnvelopeResponse response;
  if (status.ok()) status = co_await connection->Call(request, response);

  absl::StatusOr<std::vector<Response>> responses = absl::DataLossError("the response is empty");
  if (response.response_data) responses = DecodeResponses(*response.response_data);
  status.Update(responses.status());
  if (status.ok() && responses->size() != letters.size())
    status = absl::DataLossError("the response is not for this request");

  busy_.erase(connection);
  if (status.ok() && !is_closed_ && line.idle.size() < 2 * kSendersMax)
    line.idle.push_back(std::move(connection));
  else if (connection != nullptr)
    connection->Close();

  for (size_t place = 0; place < letters.size(); ++place) {
    if (status.ok())
      letters[place].respond(std::move((*responses)[place]));
    else
      letters[place].respond(
          {after_error, Failure(Code::kUnavailable, absl::StrCat("node ", to.id.value, ": ", status.message()))});
  }
}

asio::awaitable<Response> Peers::Ask(Peer to, Request request, Time deadline, std::function<bool()> is_wanted) {
  Awaited<Response> response(io_);
  Line& line = lines_[{to.id, to.endpoint}];
  const int64_t number = ++last_number_;
  Send(to, line, number, std::move(request), response.setter());
  for (;;) {
    if (co_await response.WaitUntil(std::min(deadline, Now() + kWantedCheckInterval))) co_return response.Take();
    if (Now() >= deadline || is_closed_ || !is_wanted()) break;
  }
  co_return Response{line.waiting.erase(number) > 0 ? Outcome::kNotDone : Outcome::kUnknown,
                     Failure(Code::kUnavailable, absl::StrCat("node ", to.id.value, " has not responded"))};
}

}  // namespace slipstream::node
