// Shows the topics of a side of `verify` without the prefix that a link has given them.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tool/verify/batch_source.h"

namespace slipstream {

class PrefixedSource final : public BatchSource {
 public:
  // Topics without the prefix are left out.
  PrefixedSource(std::unique_ptr<BatchSource> source, std::string prefix)
      : source_(std::move(source)), prefix_(std::move(prefix)) {
    for (const TopicPartition& each : source_->partitions())
      if (each.topic.starts_with(prefix_)) partitions_.push_back({each.topic.substr(prefix_.size()), each.partition});
  }

  const std::string& name() const override { return source_->name(); }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  void Expect(const std::vector<TopicPartition>& partitions, bool reads_all) override {
    std::vector<TopicPartition> prefixed = partitions;
    for (TopicPartition& each : prefixed) each.topic.insert(0, prefix_);
    source_->Expect(prefixed, reads_all);
  }
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override {
    return source_->Open({prefix_ + partition.topic, partition.partition});
  }
  bool is_cluster() const override { return source_->is_cluster(); }
  bool is_backup() const override { return source_->is_backup(); }
  bool live() const override { return source_->live(); }
  bool online() const override { return source_->online(); }
  absl::Status StillThere(const TopicPartition& partition) override {
    return source_->StillThere({prefix_ + partition.topic, partition.partition});
  }

 private:
  const std::unique_ptr<BatchSource> source_;
  const std::string prefix_;
  std::vector<TopicPartition> partitions_;
};

}  // namespace slipstream
