// Credentials: what a client presents to log in. A plain value: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace warren::auth {

// The kind of proof of the user's identity.
enum class Proof : std::uint8_t {
  password,       // or a token; the back end must verify it
  certificate,    // verified by the TLS handshake; there is no password
  other_backend,  // it has accepted the login, and this back end is asked only for permissions
  scram,          // there is no password; see Backend::takes_scram()
};

enum class ScramHash : std::uint8_t { sha256, sha512 };

// The result of a SCRAM exchange, in the terms of RFC 5802 §3.
struct ScramProof {
  ScramHash hash = ScramHash::sha256;
  std::string salt{}, auth_message{}, client_proof{};
  bool operator==(const ScramProof&) const = default;
};

struct Credentials {
  std::string user;
  std::string password;
  Proof proof = Proof::password;
  std::vector<std::string> tags{};  // with Proof::other_backend: those that it gave the user
  // MQTT only. The client chooses them, and an external back end may verify them.
  std::string client_id{}, vhost{};
  // With Proof::certificate: RabbitMQ's spelling of the name in `user`, if that differs.
  std::string other_spelling{};
  ScramProof scram{};  // with Proof::scram
  // They come from a web session, which began with a successful login, so they are not a guess.
  bool is_from_session = false;
  bool operator==(const Credentials&) const = default;
};

}  // namespace warren::auth
