// Makes text from outside safe to print: for a terminal, and without secrets that were written in the wrong place.
#pragma once

#include <absl/strings/string_view.h>

#include <string>

namespace slipstream {

// Returns `text` with every control character, and every byte that is not UTF-8, written as \xNN.
std::string Printable(absl::string_view text);

// Stands for a secret that was written out. No directory is created under such a name, and no topic matches it.
inline constexpr char kHiddenValue[] = "${hidden}";

// Returns true for a private key, a keystore, a keytab, and a login with its password.
bool LooksLikeSecret(absl::string_view value);

// Checks the value of a setting that is no secret. `written` differs from `value` if it has a reference. If a secret
// was given by mistake, both become the reference or kHiddenValue, so that no later message can quote it. Returns the
// rest of a sentence about the value then, and otherwise "". Calls HideInMessages for a reference.
std::string ReplaceMisplacedSecret(absl::string_view name, std::string& written, std::string& value);

// Makes WithoutHiddenValues show `shown` instead of `value`, which may be a password. Any thread.
void HideInMessages(absl::string_view value, const std::string& shown);

enum class Hiding {
  kQuoted,    // whole values in quotes. Hosts and paths that a run uses stay readable
  kAnywhere,  // also without quotes, and their parts in quotes: for an error about settings
};
std::string WithoutHiddenValues(absl::string_view message, Hiding hiding = Hiding::kQuoted);

}  // namespace slipstream
