// The records of KRaft's metadata log that say something about replicas and clients: their fields in the versions of
// Kafka 3.7 to 4.4. A record's value is its type and version, then the fields.
#pragma once

#include <absl/status/statusor.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/uuid.h"
#include "session/wire/describe.h"
#include "session/wire/messages/broker_registration.h"

namespace slipstream {

// Each names its type on the wire and the highest version that is known.
struct RegisterBrokerRecord {
  static constexpr uint32_t kType = 0;
  static constexpr int16_t kVersionMax = 4;

  BrokerId broker_id;
  bool is_migrating_zk_broker = false;
  Uuid incarnation_id;
  int64_t broker_epoch = 0;
  std::vector<BrokerListener> endpoints;
  std::vector<BrokerFeature> features;
  std::optional<std::string> rack;
  bool fenced = true;
  bool in_controlled_shutdown = false;
  std::vector<Uuid> log_dirs;
  std::optional<std::vector<Uuid>> cordoned_log_dirs;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("IsMigratingZkBroker", m.is_migrating_zk_broker, {.from = 2});
    visitor.Field("IncarnationId", m.incarnation_id);
    visitor.Field("BrokerEpoch", m.broker_epoch);
    visitor.Field("EndPoints", m.endpoints);
    visitor.Field("Features", m.features);
    visitor.Field("Rack", m.rack);
    visitor.Field("Fenced", m.fenced, {.default_value = 1});
    visitor.Field("InControlledShutdown", m.in_controlled_shutdown, {.from = 1});
    visitor.Field("LogDirs", m.log_dirs, {.from = 3, .tag = 0});
    visitor.Field("CordonedLogDirs", m.cordoned_log_dirs, {.from = 4, .tag = 1});
  }
};

// Names one registration of a broker; the type says what happens to it.
template <uint32_t Type>
struct RegistrationRecord {
  static constexpr uint32_t kType = Type;
  static constexpr int16_t kVersionMax = 0;

  BrokerId broker_id;
  int64_t broker_epoch = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch);
  }
};
using UnregisterBrokerRecord = RegistrationRecord<1>;
using FenceBrokerRecord = RegistrationRecord<7>;
using UnfenceBrokerRecord = RegistrationRecord<8>;

struct TopicRecord {
  static constexpr uint32_t kType = 2;
  static constexpr int16_t kVersionMax = 0;

  std::string name;
  Uuid topic_id;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("TopicId", m.topic_id);
  }
};

struct PartitionRecord {
  static constexpr uint32_t kType = 3;
  static constexpr int16_t kVersionMax = 2;

  int32_t partition = 0;
  Uuid topic_id;
  std::vector<BrokerId> replicas, isr, removing_replicas, adding_replicas;
  BrokerId leader{-1};
  LeaderEpoch leader_epoch;
  int32_t partition_epoch = 0;
  std::vector<Uuid> directories;  // of each replica
  int8_t leader_recovery_state = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionId", m.partition);
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Replicas", m.replicas);
    visitor.Field("Isr", m.isr);
    visitor.Field("RemovingReplicas", m.removing_replicas);
    visitor.Field("AddingReplicas", m.adding_replicas);
    visitor.Field("Leader", m.leader);
    visitor.Field("LeaderEpoch", m.leader_epoch);
    visitor.Field("PartitionEpoch", m.partition_epoch);
    visitor.Field("Directories", m.directories, {.from = 1});
    visitor.Field("LeaderRecoveryState", m.leader_recovery_state, {.tag = 0});
  }
};

struct ConfigRecord {
  static constexpr uint32_t kType = 4;
  static constexpr int16_t kVersionMax = 0;
  static constexpr int8_t kTopic = 2, kBroker = 4, kClientMetrics = 16;

  int8_t resource_type = kTopic;
  std::string resource;  // of brokers: the id, or empty for all
  std::string name;
  std::optional<std::string> value;  // nullopt: back to the default

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("ResourceType", m.resource_type);
    visitor.Field("ResourceName", m.resource);
    visitor.Field("Name", m.name);
    visitor.Field("Value", m.value);
  }
};

// An absent field is one that has not changed.
struct PartitionChangeRecord {
  static constexpr uint32_t kType = 5;
  static constexpr int16_t kVersionMax = 2;
  static constexpr BrokerId kSameLeader{-2};

  int32_t partition = 0;
  Uuid topic_id;
  std::optional<std::vector<BrokerId>> isr;
  BrokerId leader = kSameLeader;  // any other value begins a leader epoch, even if that broker leads already
  std::optional<std::vector<BrokerId>> replicas, removing_replicas, adding_replicas;
  std::optional<std::vector<Uuid>> directories;  // of each replica

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("PartitionId", m.partition);
    visitor.Field("TopicId", m.topic_id);
    visitor.Field("Isr", m.isr, {.tag = 0});
    visitor.Field("Leader", m.leader, {.tag = 1, .default_value = kSameLeader.value});
    visitor.Field("Replicas", m.replicas, {.tag = 2});
    visitor.Field("RemovingReplicas", m.removing_replicas, {.tag = 3});
    visitor.Field("AddingReplicas", m.adding_replicas, {.tag = 4});
    visitor.Field("Directories", m.directories, {.from = 1, .tag = 8});
  }
};

struct RemoveTopicRecord {
  static constexpr uint32_t kType = 9;
  static constexpr int16_t kVersionMax = 0;

  Uuid topic_id;

  static void Describe(auto& visitor, auto& m) { visitor.Field("TopicId", m.topic_id); }
};

// Lets a user log in with SCRAM, at any broker.
struct UserScramCredentialRecord {
  static constexpr uint32_t kType = 11;
  static constexpr int16_t kVersionMax = 0;
  static constexpr int8_t kSha256 = 1, kSha512 = 2;

  std::string name;
  int8_t mechanism = 0;
  std::vector<std::byte> salt, stored_key, server_key;
  int32_t iterations = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Mechanism", m.mechanism);
    visitor.Field("Salt", m.salt);
    visitor.Field("StoredKey", m.stored_key);
    visitor.Field("ServerKey", m.server_key);
    visitor.Field("Iterations", m.iterations);
  }
};

struct FeatureLevelRecord {
  static constexpr uint32_t kType = 12;
  static constexpr int16_t kVersionMax = 0;

  std::string name;
  int16_t level = 0;  // 0: the feature is off

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("FeatureLevel", m.level);
  }
};

struct ClientQuotaRecord {
  static constexpr uint32_t kType = 14;
  static constexpr int16_t kVersionMax = 0;

  struct Part {
    std::string type;                 // user, client-id or ip
    std::optional<std::string> name;  // nullopt: the default

    static void Describe(auto& visitor, auto& m) {
      visitor.Field("EntityType", m.type);
      visitor.Field("EntityName", m.name);
    }
  };

  std::vector<Part> entity;
  std::string key;         // such as producer_byte_rate
  int64_t value_bits = 0;  // of a double
  bool remove = false;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Entity", m.entity);
    visitor.Field("Key", m.key);
    visitor.Field("Value", m.value_bits);
    visitor.Field("Remove", m.remove);
  }
};

struct BrokerRegistrationChangeRecord {
  static constexpr uint32_t kType = 17;
  static constexpr int16_t kVersionMax = 3;

  BrokerId broker_id;
  int64_t broker_epoch = 0;
  int8_t fenced = 0;                  // 1: fenced; -1: unfenced; 0: as before
  int8_t in_controlled_shutdown = 0;  // 1: it is; 0: as before

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("BrokerId", m.broker_id);
    visitor.Field("BrokerEpoch", m.broker_epoch);
    visitor.Field("Fenced", m.fenced, {.tag = 0});
    visitor.Field("InControlledShutdown", m.in_controlled_shutdown, {.from = 1, .tag = 1});
  }
};

struct AccessControlEntryRecord {
  static constexpr uint32_t kType = 18;
  static constexpr int16_t kVersionMax = 0;

  Uuid id;
  int8_t resource_type = 0;
  std::string resource_name;
  int8_t pattern_type = 0;
  std::string principal, host;
  int8_t operation = 0, permission_type = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Id", m.id);
    visitor.Field("ResourceType", m.resource_type);
    visitor.Field("ResourceName", m.resource_name);
    visitor.Field("PatternType", m.pattern_type);
    visitor.Field("Principal", m.principal);
    visitor.Field("Host", m.host);
    visitor.Field("Operation", m.operation);
    visitor.Field("PermissionType", m.permission_type);
  }
};

struct RemoveAccessControlEntryRecord {
  static constexpr uint32_t kType = 19;
  static constexpr int16_t kVersionMax = 0;

  Uuid id;

  static void Describe(auto& visitor, auto& m) { visitor.Field("Id", m.id); }
};

struct RemoveUserScramCredentialRecord {
  static constexpr uint32_t kType = 22;
  static constexpr int16_t kVersionMax = 0;

  std::string name;
  int8_t mechanism = 0;

  static void Describe(auto& visitor, auto& m) {
    visitor.Field("Name", m.name);
    visitor.Field("Mechanism", m.mechanism);
  }
};

// The records between the begin and the end of a transaction apply together; after an abort none of them does.
template <uint32_t Type>
struct TransactionRecord {
  static constexpr uint32_t kType = Type;
  static constexpr int16_t kVersionMax = 0;
  static void Describe(auto&, auto&) {}
};
using BeginTransactionRecord = TransactionRecord<23>;
using EndTransactionRecord = TransactionRecord<24>;
using AbortTransactionRecord = TransactionRecord<25>;

// Any other record: those of controllers, tokens, and types that later releases add.
struct OtherRecord {
  uint32_t type = 0;
};

using MetadataRecord =
    std::variant<OtherRecord, RegisterBrokerRecord, UnregisterBrokerRecord, TopicRecord, PartitionRecord, ConfigRecord,
                 PartitionChangeRecord, FenceBrokerRecord, UnfenceBrokerRecord, RemoveTopicRecord,
                 UserScramCredentialRecord, BrokerRegistrationChangeRecord, AccessControlEntryRecord,
                 RemoveAccessControlEntryRecord, RemoveUserScramCredentialRecord, BeginTransactionRecord,
                 EndTransactionRecord, AbortTransactionRecord, FeatureLevelRecord, ClientQuotaRecord>;

// Decodes the value of a record. kUnimplemented: it matters for replicas, but is in a version that is not known here.
absl::StatusOr<MetadataRecord> DecodeMetadataRecord(ByteSpan value);
// Returns false for the types that become an OtherRecord.
bool IsDecodedRecordType(uint32_t type);

}  // namespace slipstream
