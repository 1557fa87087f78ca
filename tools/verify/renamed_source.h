// Shows the topics of the second side of `verify` under the names that they have in the first.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "audit/batch_source.h"
#include "tools/copies/topic_renaming.h"

namespace slipstream {

class RenamedSource final : public BatchSource {
 public:
  // `compared`: topics of the first side. Of other topics it shows those that have the prefix. `names` outlives this.
  RenamedSource(std::unique_ptr<BatchSource> source, const TopicRenaming& names, const MirroredTopics& compared)
      : source_(std::move(source)), names_(names) {
    TopicOwners owners;
    for (const auto& [from, to] : compared) owners[to] = from;
    for (const TopicPartition& each : source_->partitions()) {
      const auto owner = owners.find(each.topic);
      const std::optional<std::string> topic = owner != owners.end() ? owner->second : names.WithoutPrefix(each.topic);
      if (topic) partitions_.push_back({*topic, each.partition});
    }
    std::ranges::sort(partitions_);
  }

  const std::string& name() const override { return source_->name(); }
  const std::vector<TopicPartition>& partitions() const override { return partitions_; }
  void Expect(const std::vector<TopicPartition>& partitions, bool reads_all) override {
    std::vector<TopicPartition> renamed;
    for (const TopicPartition& each : partitions) renamed.push_back(names_.Of(each));
    source_->Expect(renamed, reads_all);
  }
  absl::StatusOr<std::unique_ptr<BatchStream>> Open(const TopicPartition& partition) override {
    return source_->Open(names_.Of(partition));
  }
  bool is_cluster() const override { return source_->is_cluster(); }
  std::string cluster_id() const override { return source_->cluster_id(); }
  bool is_backup() const override { return source_->is_backup(); }
  bool live() const override { return source_->live(); }
  bool online() const override { return source_->online(); }
  absl::Status StillThere(const TopicPartition& partition) override {
    return source_->StillThere(names_.Of(partition));
  }

 private:
  const std::unique_ptr<BatchSource> source_;
  const TopicRenaming& names_;
  std::vector<TopicPartition> partitions_;
};

}  // namespace slipstream
