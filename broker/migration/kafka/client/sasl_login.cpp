#include "broker/migration/kafka/client/sasl_login.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <charconv>
#include <cstddef>
#include <ranges>

#include "broker/auth/password.h"
#include "broker/base/check.h"

namespace warren::migration {

namespace {

// Fewer would make the password easy to guess from the proof.
constexpr int min_scram_iterations = 4096, max_scram_iterations = 1'000'000;

class ScramHash {
 public:
  explicit ScramHash(const EVP_MD* type) : type_(type) {}

  std::string digest(std::string_view text) const {
    std::string out = buffer();
    const int status = EVP_Digest(text.data(), text.size(), output(out), nullptr, type_, nullptr);
    CHECK(status == 1);
    return out;
  }
  std::string hmac(std::string_view key, std::string_view text) const {
    std::string out = buffer();
    const unsigned char* result =
        HMAC(type_, key.data(), length(key), input(text), text.size(), output(out), nullptr);
    CHECK(result != nullptr);
    return out;
  }
  Outcome<std::string> salted(std::string_view password, std::string_view salt, int rounds) const {
    std::string out = buffer();
    if (PKCS5_PBKDF2_HMAC(password.data(), length(password), input(salt), length(salt), rounds,
                          type_, length(out), output(out)) != 1)
      return fault("OpenSSL cannot derive a key from the password");
    return out;
  }

 private:
  std::string buffer() const {
    std::string out(static_cast<std::size_t>(EVP_MD_get_size(type_)), '\0');
    return out;
  }
  static int length(std::string_view text) { return static_cast<int>(text.size()); }
  static const unsigned char* input(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }
  static unsigned char* output(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
  }

  const EVP_MD* type_;
};

std::string_view scram_attribute(std::string_view message, std::string_view prefix) {
  for (const auto part : std::views::split(message, ','))
    if (const std::string_view text(part.begin(), part.end()); text.starts_with(prefix))
      return text.substr(prefix.size());
  return {};
}

std::string scram_name(std::string_view user) {
  std::string name;
  for (const char c : user)
    name += c == '=' || c == ',' ? fmt::format("={:02X}", int{c}) : std::string(1, c);
  return name;
}

Outcome<> scram_login(const ScramHash& hash, const Account& account, const std::string& nonce,
                      const SaslRound& round) {
  const std::string first = fmt::format("n={},r={}", scram_name(account.user), nonce);
  const Outcome<std::string> challenge = round("n,," + first);
  if (!challenge) return without_value(challenge);
  const std::string_view nonces = scram_attribute(*challenge, "r=");
  const std::string_view count = scram_attribute(*challenge, "i=");
  const auto salt = auth::base64_decode(scram_attribute(*challenge, "s="));
  int iterations = 0;
  std::from_chars(count.data(), count.data() + count.size(), iterations);
  if (!nonces.starts_with(nonce) || !salt || iterations < min_scram_iterations ||
      iterations > max_scram_iterations)
    return fault("its SCRAM challenge is invalid");
  const Outcome<std::string> secret = hash.salted(account.password, *salt, iterations);
  if (!secret) return without_value(secret);

  const std::string last = fmt::format("c=biws,r={}", nonces);
  const std::string transcript = fmt::format("{},{},{}", first, *challenge, last);
  std::string proof = hash.hmac(*secret, "Client Key");
  const std::string signature = hash.hmac(hash.digest(proof), transcript);
  for (std::size_t i = 0; i < proof.size(); ++i)
    proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  const Outcome<std::string> verdict = round(last + ",p=" + auth::base64_encode(proof));
  if (!verdict) return without_value(verdict);
  if (scram_attribute(*verdict, "v=") !=
      auth::base64_encode(hash.hmac(hash.hmac(*secret, "Server Key"), transcript)))
    return fault("it has not proved that it knows the password");
  return {};
}

}  // namespace

Outcome<> sasl_login(std::string_view mechanism, const Account& account, const std::string& nonce,
                     const SaslRound& round) {
  if (mechanism == "PLAIN")
    return without_value(round('\0' + account.user + '\0' + account.password));
  if (mechanism.starts_with("SCRAM"))
    return scram_login(ScramHash(mechanism.ends_with("256") ? EVP_sha256() : EVP_sha512()), account,
                       nonce, round);
  const Outcome<std::string> answer = round("n,,\1auth=Bearer " + account.password + "\1\1");
  if (answer && !answer->empty()) return fault("it refuses the token: {}", *answer);
  return without_value(answer);
}

}  // namespace warren::migration
