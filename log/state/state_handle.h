// The common part of the typed handles in log/state/typed_state.h: one open state, keys that begin with a namespace,
// and expiry. Small and copyable. Used on the backend's thread; must not outlive the backend.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/strings/string_view.h>

#include <chrono>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "log/base/status.h"
#include "log/state/state_backend.h"
#include "log/state/state_codec.h"

namespace slipstream {

struct StateOptions {
  // An entry expires this long after its last write; a list with all its elements is one entry. 0: never.
  std::chrono::milliseconds ttl{0};
};

class StateHandle {
 public:
  StateId id() const { return id_; }
  const std::string& name() const { return name_; }

 protected:
  static absl::StatusOr<StateHandle> Open(StateBackend& backend, StateSpec spec, StateOptions options);

  // Returns a key. It begins with the namespace, so that all keys of a namespace are one range.
  template <typename... Parts>
  static std::string Key(absl::string_view name_space, const Parts&... parts) {
    std::string key;
    StateCodec<std::string>::Encode(key, name_space);
    AppendState(key, parts...);
    return key;
  }
  // Decodes a T. kDataLoss: the bytes are no encoding of one; the message names `what` they are.
  template <typename T>
  absl::StatusOr<T> Decode(absl::string_view what, absl::string_view bytes) const {
    if (auto decoded = DecodeState<T>(bytes)) return std::get<0>(*std::move(decoded));
    return Undecodable(what, bytes);
  }
  absl::Status Undecodable(absl::string_view what, absl::string_view bytes) const;

  absl::StatusOr<std::optional<StateValue>> Get(const std::string& key) const { return backend_->Get(id_, key); }
  // Calls `visit` with the part of each key after `prefix`, and the value, until it returns false or an error.
  using Visitor = absl::FunctionRef<absl::StatusOr<bool>(absl::string_view key_rest, absl::string_view value)>;
  absl::Status Scan(const std::string& prefix, Visitor visit) const;

  // `expires_at`: nullopt: as the handle's options say.
  void Put(StateBatch& batch, std::string key, std::string value) const;
  // Does nothing if the entry has this value and expiry already.
  absl::Status PutChanged(StateBatch& batch, std::string key, StateValue value) const;
  void Append(StateBatch& batch, std::string key, std::string value) const;
  void Delete(StateBatch& batch, std::string key) const;
  absl::Status Apply(const StateBatch& batch) const { return backend_->Apply(batch); }
  // Applies the change that `add` adds to an empty batch.
  absl::Status ApplyNow(absl::FunctionRef<void(StateBatch&)> add) const {
    StateBatch batch;
    add(batch);
    return Apply(batch);
  }

 private:
  StateHandle(StateBackend& backend, StateId id, std::string name, StateOptions options)
      : backend_(&backend), id_(id), name_(std::move(name)), options_(options) {}
  Timestamp ExpiryOfWrite() const;

  StateBackend* backend_;
  StateId id_;
  std::string name_;
  StateOptions options_;
};

}  // namespace slipstream
