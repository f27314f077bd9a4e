#include "broker/migration/kafka/client/sasl_login.h"

#include <fmt/format.h>

#include <charconv>
#include <ranges>

#include "broker/auth/password.h"
#include "broker/auth/scram/scram_keys.h"

namespace warren::migration {

namespace {

// Fewer would make the password easy to guess from the proof.
constexpr int min_scram_iterations = 4096, max_scram_iterations = 1'000'000;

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

Outcome<> scram_login(auth::ScramHash hash, const Account& account, const std::string& nonce,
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

  const std::string last = fmt::format("c=biws,r={}", nonces);
  const std::string transcript = fmt::format("{},{},{}", first, *challenge, last);
  const auto answer =
      auth::ScramAnswer::derive(hash, account.password, *salt, iterations, transcript);
  if (!answer) return fault("OpenSSL cannot derive a key from the password");
  const Outcome<std::string> verdict =
      round(last + ",p=" + auth::base64_encode(answer->client_proof));
  if (!verdict) return without_value(verdict);
  if (scram_attribute(*verdict, "v=") != auth::base64_encode(answer->server_signature))
    return fault("it has not proved that it knows the password");
  return {};
}

}  // namespace

Outcome<> sasl_login(std::string_view mechanism, const Account& account, const std::string& nonce,
                     const SaslRound& round) {
  if (mechanism == "PLAIN")
    return without_value(round('\0' + account.user + '\0' + account.password));
  if (mechanism.starts_with("SCRAM"))
    return scram_login(
        mechanism.ends_with("256") ? auth::ScramHash::sha256 : auth::ScramHash::sha512, account,
        nonce, round);
  const Outcome<std::string> answer = round("n,,\1auth=Bearer " + account.password + "\1\1");
  if (answer && !answer->empty()) return fault("it refuses the token: {}", *answer);
  return without_value(answer);
}

}  // namespace warren::migration
