// Encrypts a text with a new random key, using OpenSSL's AES-256-GCM. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren::auth {

// Both in base64.
struct SealedText {
  std::string key, ciphertext;
};

SealedText seal(std::string_view text);
// Returns nothing if the key is wrong or the ciphertext was changed.
std::optional<std::string> unseal(const SealedText& sealed);
// Identifies a key without revealing it: its SHA-256, in base64.
std::string key_fingerprint(std::string_view key);

}  // namespace warren::auth
