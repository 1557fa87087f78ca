// What a schema registry holds. Plain data.
#pragma once

#include <absl/strings/string_view.h>

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace slipstream {

// Returns ":.eu:" for the subject ":.eu:orders-value", and "" for one in the default context.
std::string ContextOfSubject(absl::string_view subject);

struct SubjectVersion {
  std::string subject;
  int32_t version = 0;

  auto operator<=>(const SubjectVersion&) const = default;
};

// Each context counts its ids by itself.
struct SchemaId {
  std::string context;
  int32_t number = 0;

  auto operator<=>(const SchemaId&) const = default;
};

struct SchemaReference {
  std::string name;
  SubjectVersion to;  // without a context it lies in that of the referring subject

  bool operator==(const SchemaReference&) const = default;
};

struct Schema {
  std::string type = "AVRO";
  std::string text = {};
  std::vector<SchemaReference> references = {};
  std::string metadata = {}, rules = {};  // JSON with sorted members; "": none
  std::string guid = {};                  // "": the registry has none
};

struct RegisteredSchema {
  int32_t id = 0;
  Schema schema;
  bool is_deleted = false;  // softly, so it still decodes records
};

using SchemaListing = std::map<SubjectVersion, RegisteredSchema>;
using ListedSchema = SchemaListing::value_type;

SchemaId SchemaIdOf(const ListedSchema& listed);
// Returns the versions that it refers to, with their contexts.
std::vector<SubjectVersion> ReferencesOf(const ListedSchema& listed);

enum class SchemaMatch : uint8_t {
  kSame,
  kOtherText,  // all else is equal, so a registry may only have printed it in another way
  kOther,
};

// Compares Avro and JSON schemas as JSON values. GUIDs do not count.
SchemaMatch CompareSchemas(const Schema& one, const Schema& other);

}  // namespace slipstream
