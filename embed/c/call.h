// The boundary of <slipstream/slipstream.h>: checks what a caller passes, and turns every failure into a code.
// The checks throw, so that a function can use them within expressions. No exception leaves Call.
#pragma once

#include <cxxabi.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <exception>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "log/base/process_id.h"
#include "slipstream/follower.h"
#include "slipstream/replicas.h"
#include "slipstream/slipstream.h"

namespace slipstream::c {

struct Failure {
  slipstream_code code;
  int32_t kafka_error;
  std::string message;
};
[[noreturn]] void RefuseArgument(std::string message);
[[noreturn]] void RefuseNull(const char* name);
[[noreturn]] void RefuseClosed();
[[noreturn]] void RefuseChildOfFork();
// These throw a Failure unless the status is OK.
void Check(const Replicas::Status& status);
void Check(const Follower::Status& status);

slipstream_code CodeOf(Replicas::Code code);
slipstream_code Describe(slipstream_error* error, slipstream_code code, int32_t kafka_error, std::string_view message);

template <class Work>
slipstream_code Call(slipstream_error* error, const Work& work) {
  try {
    work();
    return Describe(error, SLIPSTREAM_OK, 0, "");
  } catch (const Failure& failure) {
    return Describe(error, failure.code, failure.kafka_error, failure.message);
  } catch (const std::exception& thrown) {
    return Describe(error, SLIPSTREAM_FAILED, -1, thrown.what());
  } catch (const abi::__forced_unwind&) {
    throw;  // pthread_cancel
  } catch (...) {
    return Describe(error, SLIPSTREAM_FAILED, -1, "unknown exception");
  }
}

// `name`: of the parameter or field, for messages.
template <class T>
T& Need(T* pointer, const char* name) {
  if (pointer == nullptr) RefuseNull(name);
  return *pointer;
}
// Clears a result, so that it is NULL or 0 after a failure.
template <class T>
T& NeedResult(T* pointer, const char* name) {
  return Need(pointer, name) = T{};
}
// Throws a Failure in a child of fork: the handle's threads are not there.
template <class Handle>
Handle& NeedOwn(Handle* handle, const char* name) {
  if (Need(handle, name).process != ProcessId()) RefuseChildOfFork();
  return *handle;
}
// Throws a Failure unless the handle is open.
template <class Handle>
Handle& NeedOpen(Handle* handle, const char* name) {
  if (NeedOwn(handle, name).is_closed) RefuseClosed();
  return *handle;
}
std::string ReadText(const char* text, const char* name);
std::vector<std::string> ReadList(const char* text, char separator);  // NULL is empty
std::map<std::string, std::string> ReadProperties(const char* text);  // likewise
void CheckFlags(uint32_t flags, uint32_t allowed, const char* name);

// The size that a struct had in the release that brought it. When one grows, specialize this with its old size.
template <class Struct>
inline constexpr size_t kFirstSize = sizeof(Struct);
template <>
inline constexpr size_t kFirstSize<slipstream_append_request> = offsetof(slipstream_append_request, topic_id);
template <>
inline constexpr size_t kFirstSize<slipstream_read_request> = offsetof(slipstream_read_request, topic_id);
template <>
inline constexpr size_t kFirstSize<slipstream_offset_request> = offsetof(slipstream_offset_request, topic_id);
template <>
inline constexpr size_t kFirstSize<slipstream_state> = offsetof(slipstream_state, earlier_replicas);
template <>
inline constexpr size_t kFirstSize<slipstream_isr_change> = offsetof(slipstream_isr_change, topic_id);
template <>
inline constexpr size_t kFirstSize<slipstream_replicas_options> = offsetof(slipstream_replicas_options, reserved);

// With a `count` far beyond its array, a call must fail at the first wrong element, and not for lack of memory.
inline constexpr size_t kReservedStructsMax = 16'384;

// Returns the `size` of a struct, if it can be right.
size_t ReadSize(const void* given, size_t first_size, size_t known_size, const char* name);
inline bool IsRestZero(const char* given, size_t known_size, size_t size) {
  return size <= known_size || std::all_of(given + known_size, given + size, [](char byte) { return byte == 0; });
}
void CheckRestIsZero(const void* given, size_t known_size, size_t size, const char* name);

// Fields that an older caller lacks are 0. Fields of a newer caller must be 0, because they would have no effect.
template <class Struct>
Struct ReadStruct(const Struct* given, const char* name) {
  const size_t size = ReadSize(given, kFirstSize<Struct>, sizeof(Struct), name);
  if (size > sizeof(Struct)) CheckRestIsZero(given, sizeof(Struct), size, name);
  Struct read{};
  std::memcpy(&read, given, std::min(size, sizeof read));
  if constexpr (requires { read.reserved; })
    if (read.reserved != 0) RefuseArgument(std::string(name) + ": reserved is not 0; fill the struct with zeros first");
  return read;
}

// Returns true if ReadStruct would accept the struct, and its size is `size`. REQUIRES: ReadSize accepts `size`.
template <class Struct>
bool TryToReadStruct(const char* given, size_t size, Struct& read) {
  uint32_t own_size = 0;
  std::memcpy(&own_size, given, sizeof own_size);
  if (own_size != size || !IsRestZero(given, sizeof read, size)) return false;

  std::memcpy(&read, given, std::min(size, sizeof read));
  if constexpr (requires { read.reserved; }) return read.reserved == 0;
  return true;
}

// Reads one struct of an array, in which all have the size of the first.
template <class Struct>
Struct ReadElement(const Struct* given, size_t place, const char* name) {
  const size_t size = ReadSize(given, kFirstSize<Struct>, sizeof(Struct), name);
  const char* const bytes = reinterpret_cast<const char*>(given) + place * size;
  if (Struct read{}; TryToReadStruct(bytes, size, read)) return read;

  // Only a wrong element needs a name.
  const std::string element = std::string(name) + "[" + std::to_string(place) + "]";
  if (ReadSize(bytes, kFirstSize<Struct>, sizeof(Struct), element.c_str()) != size)
    RefuseArgument(element + " has another size than the first element");
  return ReadStruct(reinterpret_cast<const Struct*>(bytes), element.c_str());
}

template <class Struct>
std::vector<Struct> ReadStructs(const Struct* given, size_t count, const char* name) {
  std::vector<Struct> all;
  all.reserve(std::min(count, kReservedStructsMax));
  for (size_t i = 0; i < count; ++i) all.push_back(ReadElement(given, i, name));
  return all;
}

// Writes as much as the caller's struct has room for, and zeros beyond what this release knows.
template <class Struct>
void WriteStruct(Struct value, Struct* given, const char* name) {
  const size_t size = ReadSize(given, kFirstSize<Struct>, sizeof(Struct), name);
  value.size = static_cast<uint32_t>(size);
  std::memset(given, 0, size);
  std::memcpy(given, &value, std::min(size, sizeof value));
}

}  // namespace slipstream::c
