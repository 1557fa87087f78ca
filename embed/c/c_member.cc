// The functions of slipstream/c/member.h.
#include "embed/c/replicas_handle.h"

namespace slipstream::c {
namespace {

using controller::Member;

Member& MemberOf(slipstream_replicas* handle) {
  if (NeedOpen(handle, "member").member == nullptr)
    RefuseArgument("these replicas are not a member of a cluster; open them with slipstream_member_open");
  return *handle->member;
}

struct ReportEvent final : Event {
  explicit ReportEvent(Member::Bytes report) : Event(SLIPSTREAM_EVENT_REPORT), bytes(std::move(report)) {
    shown()->report = reinterpret_cast<const uint8_t*>(bytes.data());
    shown()->report_length = bytes.size();
  }
  Member::Bytes bytes;
};

struct ChangeEvent final : Event {
  explicit ChangeEvent(const std::vector<Replicas::State>& taken) : Event(SLIPSTREAM_EVENT_CHANGE) {
    for (const Replicas::State& state : taken) pointers.push_back(&states.emplace_back(ShowState(state)));
    shown()->states = pointers.data();
    shown()->state_count = pointers.size();
  }
  std::deque<slipstream_state> states;
  std::vector<const slipstream_state*> pointers;
};

Member::Options ReadMemberOptions(const slipstream_member_options& given, EventQueue& events) {
  Member::Options options;
  if (given.client_address != nullptr) options.client_address = given.client_address;
  if (given.rack != nullptr) options.rack = given.rack;
  if (given.heartbeat_interval_ms != 0)
    options.heartbeat_interval = ReadDuration(given.heartbeat_interval_ms, "heartbeat_interval_ms");

  options.send = [&events](Member::Bytes report) {
    events.PushMade([&] { return std::make_unique<ReportEvent>(std::move(report)); });
  };
  options.on_change = PushChanges(events);
  return options;
}

int32_t ShowPhase(Member::Phase phase) {
  switch (phase) {
    case Member::Phase::kJoining: return SLIPSTREAM_PHASE_JOINING;
    case Member::Phase::kActive: return SLIPSTREAM_PHASE_ACTIVE;
    case Member::Phase::kLeaving: return SLIPSTREAM_PHASE_LEAVING;
    case Member::Phase::kLeft: return SLIPSTREAM_PHASE_LEFT;
    case Member::Phase::kRefused: return SLIPSTREAM_PHASE_REFUSED;
    case Member::Phase::kReplaced: break;
  }
  return SLIPSTREAM_PHASE_REPLACED;
}

}  // namespace

decltype(Member::Options::on_change) PushChanges(EventQueue& events) {
  return [&events](const std::vector<Replicas::State>& states) {
    events.PushMade([&] { return std::make_unique<ChangeEvent>(states); });
  };
}

extern "C" {

slipstream_code slipstream_member_open(const slipstream_replicas_options* replicas_options,
                                       const slipstream_member_options* options, slipstream_replicas** member,
                                       slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(member, "member");
    auto handle = std::make_unique<slipstream_replicas>();
    Member::Options read = ReadMemberOptions(ReadStruct(options, "options"), handle->events);
    read.replicas = ReadReplicasOptions(ReadStruct(replicas_options, "replicas_options"), handle->events);

    Check(Member::Open(read, handle->member));
    handle->view.source = handle->member.get();
    handle->Attach(handle->member->replicas(), read.replicas.broker_id);
    *member = handle.release();
  });
}

slipstream_code slipstream_member_view(slipstream_replicas* member, const slipstream_view** view,
                                       slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(view, "view");
    MemberOf(member);
    *view = &member->view;
  });
}

slipstream_code slipstream_member_apply(slipstream_replicas* member, const void* reply, size_t length,
                                        slipstream_error* error) {
  return Call(error, [&] { Check(MemberOf(member).Apply(ReadBytes(reply, length, "reply"))); });
}

slipstream_code slipstream_member_report_now(slipstream_replicas* member, slipstream_error* error) {
  return Call(error, [&] { MemberOf(member).ReportNow(); });
}

slipstream_code slipstream_member_phase(slipstream_replicas* member, int32_t* phase, slipstream_error* error) {
  return Call(error, [&] {
    NeedResult(phase, "phase");
    *phase = ShowPhase(MemberOf(member).phase());
  });
}

slipstream_code slipstream_member_leave(slipstream_replicas* member, int32_t timeout_ms, slipstream_error* error) {
  return Call(error, [&] { Check(MemberOf(member).Leave(ReadDuration(timeout_ms, "timeout_ms"))); });
}

}  // extern "C"
}  // namespace slipstream::c
