#include "log/base/task_group.h"

namespace slipstream {

TaskGroup::TaskGroup(TaskGroup& parent) : TaskGroup(parent.io_) {
  cancelled_ = parent.cancelled_;
  parent_ = &parent;
  place_ = parent.children_.insert(parent.children_.end(), this);
}

TaskGroup::~TaskGroup() {
  for (TaskGroup* const child : children_) child->parent_ = nullptr;
  if (parent_ != nullptr) parent_->children_.erase(place_);
}

void TaskGroup::Spawn(asio::awaitable<void> task) {
  for (TaskGroup* group = this; group != nullptr; group = group->parent_) ++group->running_;
  asio::co_spawn(io_, std::move(task), [this](const std::exception_ptr& thrown) {
    if (thrown) std::rethrow_exception(thrown);
    for (TaskGroup* group = this; group != nullptr; group = group->parent_) {
      --group->running_;
      group->ended_.NotifyAll();
    }
  });
}

asio::awaitable<void> TaskGroup::WaitForAll() {
  while (running_ > 0) co_await ended_.Wait();
}

void TaskGroup::Cancel() {
  if (cancelled_) return;
  MarkCancelled();
  CallStops();
}

void TaskGroup::OnCancel(std::function<void()> stop) {
  if (cancelled_)
    stop();
  else
    stops_.push_back(std::move(stop));
}

void TaskGroup::MarkCancelled() {
  cancelled_ = true;
  for (TaskGroup* const child : children_) child->MarkCancelled();
}

void TaskGroup::CallStops() {
  for (const std::function<void()>& stop : std::exchange(stops_, {})) stop();
  for (TaskGroup* const child : children_) child->CallStops();
}

}  // namespace slipstream
