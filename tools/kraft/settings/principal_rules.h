// ssl.principal.mapping.rules of Kafka's brokers: which user a client's certificate stands for.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <memory>
#include <string>
#include <vector>

struct pcre2_real_code_8;

namespace slipstream {

// Plain data, for any thread.
class PrincipalRules {
 public:
  // Reads "RULE:^CN=(.*?),.*$/$1/L,DEFAULT". Empty text is "DEFAULT": the user has the certificate's whole subject as
  // the name. kInvalidArgument says which rule is wrong.
  static absl::StatusOr<PrincipalRules> Parse(absl::string_view text);

  // Returns the user's name by the first rule that matches. kUnauthenticated: none does.
  absl::StatusOr<std::string> UserOf(const std::string& subject) const;

 private:
  struct Rule {
    std::shared_ptr<const pcre2_real_code_8> pattern;  // nullptr: DEFAULT
    std::string replacement;
  };

  std::vector<Rule> rules_;
};

}  // namespace slipstream
