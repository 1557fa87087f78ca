#include "settings/printable.h"

#include <absl/strings/ascii.h>
#include <absl/strings/match.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <mutex>
#include <system_error>

#include "log/base/unicode.h"
#include "session/security/secret.h"
#include "settings/paths.h"

namespace slipstream {
namespace {

// Shorter texts are in too many messages by chance.
constexpr size_t kHiddenPartBytesMin = 4, kHiddenUnquotedBytesMin = 6;

struct HiddenValues {
  std::mutex mutex;
  std::multimap<std::string, Secret> by_shown;
};

HiddenValues& AllHiddenValues() {
  static HiddenValues& values = *new HiddenValues;  // threads may print while the process ends
  return values;
}

bool NamesFileToRead(absl::string_view name) {
  return absl::EndsWith(name, ".location") || absl::EndsWith(name, ".keytab");
}

bool TakesPemText(absl::string_view name) {
  return absl::EndsWith(name, ".certificates") || absl::EndsWith(name, ".chain") || absl::EndsWith(name, ".pem");
}

// The file may come later, so its first directory is enough.
bool MayBePath(absl::string_view value) {
  const std::string path = ExpandHome(absl::StripPrefix(absl::StripPrefix(value, "file:"), "FILE:"));
  std::error_code unknown;
  return path.empty() || std::filesystem::exists(path.substr(0, path.find('/', 1)), unknown);
}

void HideQuotedParts(std::string& message, absl::string_view value, const std::string& shown) {
  for (size_t begin = message.find('\''); begin != std::string::npos; begin = message.find('\'', begin + 1)) {
    const size_t end = message.find('\'', begin + 1);
    if (end == std::string::npos) return;
    const size_t bytes = end - begin - 1;
    if (bytes < kHiddenPartBytesMin || !absl::StrContains(value, message.substr(begin + 1, bytes))) continue;
    message.replace(begin + 1, bytes, shown);
    begin += shown.size();
  }
}

// Hides the X of "password=X" and "secret:X", as in a URL's query or a line with two settings.
void HideNamedPasswords(std::string& text) {
  constexpr char kEnds[] = " \t\n'\"&;,";
  for (const std::string name : {"password=", "password:", "secret=", "secret:"}) {
    for (size_t at = text.find(name); at != std::string::npos; at = text.find(name, at + 1)) {
      const size_t begin = at + name.size(), end = std::min(text.find_first_of(kEnds, begin), text.size());
      // A reference such as ${file:/run/secret:key} has no secret in it.
      const bool is_reference = text.find("${", text.find_last_of(kEnds, at) + 1) < end;
      if (end > begin && !is_reference) text.replace(begin, end - begin, kHiddenValue);
    }
  }
}

// Hides the X of "http://user:X@host" and "user:X@host:9092", but not of the principal "User:X@REALM".
void HidePasswordsOfAddresses(std::string& text) {
  for (size_t at = text.find('@'); at != std::string::npos; at = text.find('@', at + 1)) {
    const size_t user = text.find_last_of(" '/,=", at) + 1;  // npos + 1 is 0
    const size_t colon = text.find(':', user), port = text.find_first_of(" '/,:", at);
    const bool has_port = port != std::string::npos && text[port] == ':' && absl::ascii_isdigit(text[port + 1]);
    if (colon > at || (!has_port && !absl::EndsWith(absl::string_view(text).substr(0, user), "://"))) continue;
    text.replace(colon + 1, at - colon - 1, kHiddenValue);
    at = text.find('@', colon);
  }
}

// Hides a backup's key, 32 bytes in Base64 or hex, that was taken for an argument or for a line of --config.
void HideStrayKey(std::string& text) {
  constexpr size_t kBase64Digits = 43, kHexDigits = 64;
  const auto is_base64 = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '+' || c == '/'; };
  for (const std::string before : {"unknown argument '", "unknown property '", " line 1: '"}) {
    if (!absl::StrContains(text, before)) continue;
    const size_t begin = text.find(before) + before.size();
    const std::string word = text.substr(begin, text.find('\'', begin) - begin);
    if ((word.size() == kBase64Digits || word.size() == kHexDigits) && std::ranges::all_of(word, is_base64))
      text.replace(begin, word.size(), kHiddenValue);
  }
}

}  // namespace

bool LooksLikeSecret(absl::string_view value) {
  constexpr size_t kStoreBytesMin = 48, kBase64StoreBytesMin = 200;
  const auto has = [value](absl::string_view part) { return absl::StrContains(value, part); };
  if (has("PRIVATE KEY-----")) return true;
  if ((has("LoginModule ") || has("\n")) && (has("password=") || has("ecret="))) return true;
  if (value.size() >= kStoreBytesMin && absl::StrContains(value, '\0')) return true;
  // PEM, PKCS12 or DER, and JKS in Base64, as a secret of Kubernetes has them.
  if (absl::StartsWith(value, "LS0tLS1CRUdJTi")) return true;
  return value.size() >= kBase64StoreBytesMin && (absl::StartsWith(value, "MI") || absl::StartsWith(value, "/u3+7Q")) &&
         value.find_first_of(".,_-") == absl::string_view::npos;
}

std::string ReplaceMisplacedSecret(absl::string_view name, std::string& written, std::string& value) {
  if (TakesPemText(name)) return "";
  const bool is_reference = written != value, is_secret = LooksLikeSecret(value);
  if (!is_secret && !(is_reference && NamesFileToRead(name) && !MayBePath(value))) {
    if (is_reference) HideInMessages(value, written);
    return "";
  }
  if (LooksLikeSecret(written)) written = kHiddenValue;
  Wipe(value);
  value = written;
  if (!is_secret) return "does not resolve to a path; this setting wants the path of a file";
  return NamesFileToRead(name) ? "has the content of a file; this setting wants its path"
                               : "has a key or a password, which does not belong into this setting";
}

void HideInMessages(absl::string_view value, const std::string& shown) {
  if (value.empty()) return;
  HiddenValues& hidden = AllHiddenValues();
  const std::lock_guard lock(hidden.mutex);
  if (shown != kHiddenValue) hidden.by_shown.erase(shown);  // a reference stands for one value at a time
  hidden.by_shown.emplace(shown, Secret(value));
}

std::string WithoutHiddenValues(absl::string_view message, Hiding hiding) {
  std::string text(message);
  HiddenValues& hidden = AllHiddenValues();
  const std::lock_guard lock(hidden.mutex);
  for (const auto& [shown, secret] : hidden.by_shown) {
    const absl::string_view value = secret.Reveal();
    if (absl::StrContains(text, value))
      absl::StrReplaceAll({{absl::StrCat("'", value, "'"), absl::StrCat("'", shown, "'")}}, &text);
    if (hiding == Hiding::kQuoted && !LooksLikeSecret(value)) continue;
    if (value.size() >= kHiddenUnquotedBytesMin && !absl::StrContains(shown, value))
      absl::StrReplaceAll({{value, shown}}, &text);
    HideQuotedParts(text, value, shown);
  }
  HideStrayKey(text);
  HideNamedPasswords(text);
  HidePasswordsOfAddresses(text);
  return text;
}

std::string Printable(absl::string_view text) {
  std::string printable;
  printable.reserve(text.size());
  while (!text.empty()) {
    const auto ascii_end = std::ranges::find_if(text, [](char c) { return c < ' ' || c > '~'; });
    const size_t bytes = ascii_end > text.begin() ? ascii_end - text.begin() : PrintableCharacterBytes(text);
    if (bytes > 0) {
      absl::StrAppend(&printable, text.substr(0, bytes));
    } else {
      absl::StrAppend(&printable, "\\x", absl::Hex(static_cast<uint8_t>(text[0]), absl::kZeroPad2));
    }
    text.remove_prefix(std::max<size_t>(bytes, 1));
  }
  return printable;
}

}  // namespace slipstream
