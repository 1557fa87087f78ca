// Reports, replies and stored pieces of Cluster and Member. Bad ones must get an error and change nothing. After
// accepted ones the cluster must still work.
//
// Random bytes would fail the checksum. So the input edits a valid message, which then gets a new frame: the first byte
// chooses the kind, and each three bytes that follow are a position and its new value.
#include <cstdint>

#include "controller/embedded/encoding.h"
#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

std::string Edited(FrameKind kind, const std::string& frame, absl::string_view edits) {
  std::string content(OpenFrame(kind, frame).value());
  ByteCursor in(AsBytes(edits));
  const auto next_position = [&] { return static_cast<uint16_t>(in.Int16()) % content.size(); };
  while (in.remaining() >= 3) {
    const size_t position = next_position();
    content[position] = static_cast<char>(in.Int8());
  }
  if (in.remaining() == 2) content.resize(next_position());
  return MakeFrame(kind, content);
}

void FuzzReport(ModelMembers& model, absl::string_view edits) {
  Report report = DecodeReport(model.members.at(1).core.NextReport()).value();
  const auto& [partition, entry] = *model.cluster->image().partitions.begin();
  const Basis basis{model.cluster->image().topics.at("t").id, entry.leadership.leader_epoch,
                    entry.leadership.partition_epoch};
  report.wanted_isrs[partition] = {basis, entry.replicas};
  report.logs[partition] = {basis, {Offset{5}, {{LeaderEpoch{0}, Offset{0}}}}, true};
  report.failed[partition] = report.deleted[partition] = basis;

  if (model.cluster->OnReport(0, Edited(FrameKind::kReport, EncodeReport(report), edits)).ok()) {
    model.Store();
    model.Load();  // what it has stored must be readable
    return;
  }
  SLIP_CHECK(model.cluster->TakeChange(model.now).empty());
  SLIP_CHECK(model.cluster->OnStored(model.now).empty());
}

void FuzzReply(ModelMembers& model, absl::string_view edits) {
  SLIP_CHECK(model.cluster->AlterTopic("t", {{"min.insync.replicas", "2"}}).ok());
  ModelMember& member = model.members.at(1);
  MemberCore before = member.core;
  const absl::Status applied = member.Apply(Edited(FrameKind::kReply, model.Store().at(0).bytes, edits));
  if (!applied.ok()) SLIP_CHECK(member.core.image() == before.image());
  if (absl::IsInvalidArgument(applied))
    SLIP_CHECK(!member.core.has_work() && member.core.NextReport() == before.NextReport());

  member.Work();
  SLIP_CHECK(DecodeReport(member.core.NextReport()).ok());
}

void FuzzPiece(ModelMembers& model, size_t choice, absl::string_view edits) {
  std::vector<absl::string_view> pieces = model.store.ReadAll();
  absl::string_view& chosen = pieces[choice % pieces.size()];
  const std::string edited = Edited(FrameKind::kPiece, std::string(chosen), edits);
  chosen = edited;
  auto loaded = ClusterCore::Load(model.Config(), pieces);
  if (!loaded.ok()) return;

  model.cluster = *std::move(loaded);
  for (int step = 0; step < 8; ++step, model.now += ModelMembers::kSession / 2) {
    for (const int32_t id : {2, 3}) model.Send(model.members.at(id).core.NextReport());
    if (step == 4) model.cluster->WidenTopic("t", 2);
    if (step == 5) model.cluster->DeleteTopic("t");
    model.cluster->TakeChange(model.now);
    model.Deliver(model.cluster->OnStored(model.now));
  }
}

void FuzzCluster(absl::string_view input) {
  for (const FrameKind kind : {FrameKind::kReport, FrameKind::kReply, FrameKind::kPiece})
    OpenFrame(kind, input).IgnoreError();
  if (input.empty()) return;

  ModelMembers model;
  SLIP_CHECK(model.cluster->CreateTopic({.name = "t", .replicas = {{BrokerId{1}, BrokerId{2}}}}).error.ok());
  SLIP_CHECK(model.cluster->Reassign({"t", 0}, {BrokerId{1}, BrokerId{3}}, 1'000).ok());
  model.Settle();

  const size_t choice = static_cast<uint8_t>(input.front());
  input.remove_prefix(1);
  if (choice % 3 == 0) FuzzReport(model, input);
  if (choice % 3 == 1) FuzzReply(model, input);
  if (choice % 3 == 2) FuzzPiece(model, choice / 3, input);
}

}  // namespace
}  // namespace slipstream::embedded

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  slipstream::embedded::FuzzCluster({reinterpret_cast<const char*>(data), size});
  return 0;
}
