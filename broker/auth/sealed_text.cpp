#include "broker/auth/sealed_text.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include <array>
#include <cstddef>
#include <memory>

#include "broker/auth/password.h"
#include "broker/base/check.h"

namespace warren::auth {

namespace {

constexpr std::size_t seal_key_bytes = 32, seal_tag_bytes = 16;
enum class SealDirection : bool { decrypt, encrypt };

unsigned char* cipher_bytes(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

// Transforms `text` in place. Encrypting writes `tag`, and decrypting verifies it.
bool run_gcm(SealDirection direction, std::string& key, std::string& text, std::string& tag) {
  constexpr std::array<unsigned char, 12> nonce{};  // a key encrypts only one text
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owner(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* cipher = owner.get();
  const bool encrypts = direction == SealDirection::encrypt;
  const auto transfer_tag = [&](int control) {
    return EVP_CIPHER_CTX_ctrl(cipher, control, seal_tag_bytes, tag.data()) == 1;
  };
  int size = 0;
  return cipher != nullptr &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, cipher_bytes(key), nonce.data(),
                           encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, cipher_bytes(text), &size, cipher_bytes(text),
                          static_cast<int>(text.size())) == 1 &&
         (encrypts || transfer_tag(EVP_CTRL_GCM_SET_TAG)) &&
         EVP_CipherFinal_ex(cipher, cipher_bytes(text) + size, &size) == 1 &&
         (!encrypts || transfer_tag(EVP_CTRL_GCM_GET_TAG));
}

}  // namespace

SealedText seal(std::string_view text) {
  std::string key(seal_key_bytes, '\0'), tag(seal_tag_bytes, '\0'), data(text);
  const bool sealed = RAND_bytes(cipher_bytes(key), seal_key_bytes) == 1 &&
                      run_gcm(SealDirection::encrypt, key, data, tag);
  CHECK(sealed, "OpenSSL cannot encrypt with AES-256-GCM");
  return {base64_encode(key), base64_encode(tag + data)};
}

std::optional<std::string> unseal(const SealedText& sealed) {
  std::string key = base64_decode(sealed.key).value_or("");
  const std::string data = base64_decode(sealed.ciphertext).value_or("");
  if (key.size() != seal_key_bytes || data.size() < seal_tag_bytes) return std::nullopt;
  std::string tag = data.substr(0, seal_tag_bytes), text = data.substr(seal_tag_bytes);
  if (!run_gcm(SealDirection::decrypt, key, text, tag)) return std::nullopt;
  return text;
}

std::string key_fingerprint(std::string_view key) {
  std::string hash(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(), cipher_bytes(hash));
  return base64_encode(hash);
}

}  // namespace warren::auth
