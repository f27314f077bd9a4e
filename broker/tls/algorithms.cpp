#include "broker/tls/algorithms.h"

#include <fmt/format.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "broker/config/values.h"

namespace warren::tls {

namespace {

// Lists in OpenSSL's syntax.
struct Suites {
  std::string tls12, tls13;
};

// Forward secrecy and authenticated encryption only. AES-128 comes first because it is fastest.
Suites default_suites() {
  return {"ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20",
          "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256"};
}

Suites configured_suites(const config::TlsOptions& options) {
  std::vector<std::pair<std::string, std::string>> ordered(options.ciphers.begin(),
                                                           options.ciphers.end());
  // "2" precedes "10".
  std::ranges::sort(ordered, {},
                    [](const auto& entry) { return std::pair(entry.first.size(), entry.first); });
  Suites suites;
  for (const auto& [key, written] : ordered) {
    const std::string name = cipher_named(written);
    std::string& list = name.starts_with("TLS_") ? suites.tls13 : suites.tls12;
    if (!name.empty()) list += (list.empty() ? "" : ":") + name;
  }
  return suites;
}

// advanced.config's {KeyExchange, Cipher, Mac[, Prf]} arrives joined by dots or colons.
std::string without_tuple_syntax(std::string_view name) {
  const auto parts = config::split(name, name.contains('.') ? '.' : ':');
  if (parts.size() < 3) return std::string(name);
  const std::string_view hash = parts.back() == "default_prf" ? parts[2] : parts.back();
  if (parts[0] == "any") return fmt::format("tls_{}_{}", parts[1], hash);
  return fmt::format("tls_{}_with_{}_{}", parts[0], parts[1], hash);
}

bool allows_version(const config::TlsOptions& options, std::string_view version) {
  return options.versions.empty() ||
         std::ranges::any_of(options.versions, [&](auto& one) { return one.second == version; });
}

}  // namespace

std::string cipher_named(std::string_view name) {
  const std::string wanted = config::lower(without_tuple_syntax(name));
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  const std::string tls13 =
      default_suites().tls13 + ":TLS_AES_128_CCM_SHA256:TLS_AES_128_CCM_8_SHA256";
  SSL_CTX_set_ciphersuites(context.get(), tls13.c_str());
  SSL_CTX_set_cipher_list(context.get(), "HIGH:!aNULL:!PSK:!SRP");
  const STACK_OF(SSL_CIPHER)* all = SSL_CTX_get_ciphers(context.get());
  for (int i = 0; i < sk_SSL_CIPHER_num(all); ++i) {
    const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(all, i);
    for (const char* known : {SSL_CIPHER_get_name(cipher), SSL_CIPHER_standard_name(cipher)})
      if (known != nullptr && config::lower(known) == wanted) return SSL_CIPHER_get_name(cipher);
  }
  return {};
}

Result<void> set_algorithms(SSL_CTX& context, const config::TlsOptions& options) {
  const Suites suites = options.ciphers.empty() ? default_suites() : configured_suites(options);
  const bool tls12 = allows_version(options, "tlsv1.2") && !suites.tls12.empty() &&
                     SSL_CTX_set_cipher_list(&context, suites.tls12.c_str()) == 1;
  const bool tls13 = allows_version(options, "tlsv1.3") && !suites.tls13.empty() &&
                     SSL_CTX_set_ciphersuites(&context, suites.tls13.c_str()) == 1;
  if (!tls12 && !tls13)
    return fail(ReplyCode::internal_error,
                "its versions and ciphers leave no cipher suite for tlsv1.2 or tlsv1.3: remove "
                "them to use the defaults");
  SSL_CTX_set_min_proto_version(&context, tls12 ? TLS1_2_VERSION : TLS1_3_VERSION);
  SSL_CTX_set_max_proto_version(&context, tls13 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_CTX_set_dh_auto(&context, 1);
  // The finite-field groups of TLS 1.3 would let a client choose a far more expensive handshake.
  SSL_CTX_set1_groups_list(&context, "X25519:P-256:P-384:P-521:X448");
  if (options.honor_cipher_order) SSL_CTX_set_options(&context, SSL_OP_CIPHER_SERVER_PREFERENCE);
  return {};
}

// Erlang's names are the parts of the RFC's: TLS_[KEY_EXCHANGE_WITH_]CIPHER[_HASH].
SessionInfo negotiated_algorithms(const SSL& ssl) {
  const SSL_CIPHER* cipher = SSL_get_current_cipher(&ssl);
  constexpr std::string_view prefix = "tls_", with = "_with_";
  std::string name = config::lower(SSL_CIPHER_standard_name(cipher)).substr(prefix.size());
  SessionInfo info{.protocol = config::lower(SSL_get_version(&ssl)), .key_exchange = "any"};
  if (const std::size_t at = name.find(with); at != name.npos) {
    info.key_exchange = name.substr(0, at);
    name.erase(0, at + with.size());
  }
  info.cipher = name.substr(0, name.rfind("_sha"));
  info.hash = SSL_CIPHER_is_aead(cipher) == 1 ? "aead" : name.substr(name.rfind('_') + 1);
  return info;
}

}  // namespace warren::tls
