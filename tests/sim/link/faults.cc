#include "tests/sim/link/faults.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

namespace slipstream::link_sim {
namespace {

constexpr Ms kLookForDead{100};

}  // namespace

std::optional<std::string> RackOf(const LinkOptions& options, size_t broker) {
  if (options.target.racks == 0) return std::nullopt;
  return absl::StrCat("rack", broker % static_cast<size_t>(options.target.racks));
}

void Faults::Start() {
  StartLink();
  SetOn(true);
  tasks_.Spawn(BringBack());
  Repeat(options_.link_fault_every, [this] { HitLink(); });
  Repeat(options_.broker_fault_every, [this] { HitBroker(); });
  Repeat(options_.source_fault_every, [this] { source_.StopBroker(kSourceBroker, world_.random.Chance({1, 2})); });
  Repeat(options_.adds_broker ? options_.copies_for / 2 : Ms(0), [this] {
    if (const size_t count = target_.brokers().size(); std::cmp_equal(count, options_.target.brokers))
      target_.AddBroker(RackOf(options_, count));
  });
}

void Faults::SetOn(bool on) {
  if (std::exchange(is_on_, on) != on) world_.trace.Tell(on ? "-- the faults begin" : "-- the faults end");
  world_.network.SetFaults(on);
  if (!on && link().is_alive()) link().disk().Restart();  // calls off a crash that is still to come
}

void Faults::Repeat(Ms every, std::function<void()> act) {
  if (every > Ms(0)) tasks_.Spawn(RepeatUntilEnd(every, std::move(act)));
}

asio::awaitable<void> Faults::RepeatUntilEnd(Ms every, std::function<void()> act) {
  InterruptibleSleep pause(tasks_);
  while (co_await pause.For(world_.random.Wait(Ms(1), 2 * every)))
    if (is_on_) act();
}

asio::awaitable<void> Faults::BringBack() {
  const Ratio returns{1, static_cast<uint32_t>(options_.away_max / kLookForDead / 2 + 1)};
  const auto is_time = [&] { return !is_on_ || world_.random.Chance(returns); };
  InterruptibleSleep pause(tasks_);
  while (co_await pause.For(kLookForDead)) {
    if (!link().is_alive() && !std::exchange(is_death_handled_, true) && !link().has_ended()) {
      world_.trace.Tell("link ", links(), " is dead");
      link().Kill();
    }
    if (!link().is_alive() && restarts_link_ && !link().has_left_for_good() && is_time()) StartLink();
    if (!source_.IsUp(kSourceBroker) && !is_source_lost_ && is_time()) source_.StartBroker(kSourceBroker);
    for (const auto& [id, broker] : target_.brokers())
      if (!broker.is_up() && id != lost_broker_ && is_time()) target_.StartBroker(id);
  }
}

void Faults::StartLink() {
  std::unique_ptr<SimulatedDisk> disk = std::make_unique<SimulatedDisk>();
  if (!processes_.empty()) {
    const bool has_lost_power = link().disk().crashed() && world_.random.Chance(options_.power_cut);
    if (has_lost_power) {
      world_.trace.Tell("the link's machine has lost power");
      checks_.OnPowerCut();
    }
    disk = link().disk().AfterPowerCut(has_lost_power ? Survives::kRandomPart : Survives::kEverything,
                                       world_.random.Next());
  }
  world_.trace.Tell("link ", links() + 1, " starts");
  processes_.emplace_back(world_, options_, source_, target_, std::move(disk), [this](const std::string& line) {
    world_.trace.Tell("link: ", line);
    checks_.OnNotice(line);
  });
  is_death_handled_ = false;
  link().host().on_request = [this] { OnRequestOfLink(); };
  tasks_.Spawn(link().Run());
}

void Faults::HitLink() {
  if (!link().is_alive()) return;
  switch (world_.random.Below(3)) {
    case 0: world_.trace.Tell("link ", links(), " is stopped"); return link().Stop();
    case 1:
      world_.trace.Tell("link ", links(), " is killed");
      is_death_handled_ = true;
      return link().Kill();
    default: return link().disk().CrashAfter(1 + world_.random.Below(30));
  }
}

// One broker stays up. Mostly only one is down.
std::optional<BrokerId> Faults::HitBroker() {
  Brokers up;
  for (const auto& [id, broker] : target_.brokers())
    if (broker.is_up()) up.push_back(id);
  if (up.size() < 2 || (up.size() < target_.brokers().size() && world_.random.Chance({2, 3}))) return std::nullopt;
  const BrokerId hit = world_.random.Pick(up);
  target_.StopBroker(hit, world_.random.Chance({1, 2}));
  return hit;
}

void Faults::LoseBroker() {
  if (const std::optional<BrokerId> hit = HitBroker(); hit && !lost_broker_) {
    world_.trace.Tell("target broker ", hit->value, " stays down");
    lost_broker_ = hit;
  }
}

void Faults::LoseSource() {
  is_source_lost_ = true;
  source_.StopBroker(kSourceBroker, /*cleanly=*/false);
}

void Faults::SetTrap(std::function<bool()> has_begun) {
  Random& random = world_.random;
  const uint64_t after = random.Below(3);
  trap_ = {.lines = after == 0 ? random.Between(1, 6) : 0,
           .requests = random.Chance({1, 4}) ? 0 : random.Between(1, after == 1 ? 120 : 40),
           .is_due = after == 2 ? std::move(has_begun) : [] { return true; }};
  target_.controller().times_out_settings = options_.times_out_settings;
}

void Faults::RemoveTrap() {
  trap_.reset();
  target_.controller().times_out_settings = false;
}

void Faults::OnLineOfPromote() {
  if (trap_ && --trap_->lines == 0) OnRequestOfLink();
}

void Faults::OnRequestOfLink() {
  if (!trap_ || trap_->lines > 0 || !trap_->is_due() || trap_->requests-- > 0) return;
  trap_.reset();
  if (world_.random.Chance({1, 2}))
    HitLink();
  else
    LoseBroker();
}

asio::awaitable<void> Faults::End() {
  link().Kill();
  tasks_.Cancel();
  co_await tasks_.WaitForAll();
}

}  // namespace slipstream::link_sim
