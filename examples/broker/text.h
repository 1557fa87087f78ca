// The cluster as text, for requests and for the controller's file. This is the glue of the example.
#pragma once

#include <slipstream/replicas.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

using slipstream::Replicas;

constexpr int32_t kMinIsr = 2;  // min.insync.replicas

struct Broker {
  int replication_port = 0, client_port = 0;
};

// The newest process of a broker.
struct Registration {
  int64_t run = 0;  // drawn by the process
  int64_t epoch = -1;
};

struct ClusterState {
  std::map<int32_t, Broker> brokers;              // alive
  std::map<int32_t, Registration> registrations;  // of the dead ones too
  std::map<Replicas::Partition, Replicas::State> partitions;
};

template <class Number>
std::ostream& operator<<(std::ostream& out, const std::vector<Number>& numbers) {
  out << numbers.size();
  for (const Number number : numbers) out << ' ' << number;
  return out;
}
template <class Number>
std::istream& operator>>(std::istream& in, std::vector<Number>& numbers) {
  size_t count = 0;
  in >> count;
  numbers.resize(count);
  for (Number& number : numbers) in >> number;
  return in;
}

inline std::ostream& operator<<(std::ostream& out, const Replicas::IsrChange& change) {
  return out << change.partition.topic << ' ' << change.partition.index << ' ' << change.leader_epoch << ' '
             << change.partition_epoch << ' ' << change.isr << ' ' << change.broker_epochs;
}
inline std::istream& operator>>(std::istream& in, Replicas::IsrChange& change) {
  return in >> change.partition.topic >> change.partition.index >> change.leader_epoch >> change.partition_epoch >>
         change.isr >> change.broker_epochs;
}

inline std::ostream& operator<<(std::ostream& out, const Replicas::Stored& log) {
  out << log.partition.topic << ' ' << log.partition.index << ' ' << int{log.topic_id[0]} << ' ' << log.log_end;
  for (const auto& [epoch, start] : log.epoch_starts) out << ' ' << epoch << ' ' << start;
  return out;
}
inline std::istream& operator>>(std::istream& in, Replicas::Stored& log) {
  int topic_id = 0;
  in >> log.partition.topic >> log.partition.index >> topic_id >> log.log_end;
  log.topic_id[0] = static_cast<uint8_t>(topic_id);
  for (int32_t epoch = 0; in >> epoch;) in >> log.epoch_starts[epoch];
  return in;
}

inline std::ostream& operator<<(std::ostream& out, const ClusterState& cluster) {
  for (const auto& [id, broker] : cluster.brokers)
    out << "broker " << id << ' ' << broker.replication_port << ' ' << broker.client_port << '\n';
  for (const auto& [id, registration] : cluster.registrations)
    out << "registration " << id << ' ' << registration.run << ' ' << registration.epoch << '\n';
  for (const auto& [partition, state] : cluster.partitions)
    out << "partition " << partition.topic << ' ' << partition.index << ' ' << int{state.topic_id[0]} << ' '
        << state.replicas << ' ' << state.isr << ' ' << state.leader << ' ' << state.leader_epoch << ' '
        << state.partition_epoch << ' ' << state.min_isr << ' ' << state.eligible << ' ' << state.last_eligible << '\n';
  return out << "end\n";
}
inline std::istream& operator>>(std::istream& in, ClusterState& cluster) {
  for (std::string what; in >> what && what != "end";) {
    if (what == "broker") {
      int32_t id = 0;
      in >> id;
      Broker& broker = cluster.brokers[id];
      in >> broker.replication_port >> broker.client_port;
    } else if (what == "registration") {
      int32_t id = 0;
      in >> id;
      Registration& registration = cluster.registrations[id];
      in >> registration.run >> registration.epoch;
    } else {
      Replicas::State state;
      int topic_id = 0;
      in >> state.partition.topic >> state.partition.index >> topic_id >> state.replicas >> state.isr >> state.leader >>
          state.leader_epoch >> state.partition_epoch >> state.min_isr >> state.eligible >> state.last_eligible;
      state.topic_id[0] = static_cast<uint8_t>(topic_id);
      cluster.partitions[state.partition] = state;
    }
  }
  return in;
}
