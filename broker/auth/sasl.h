// SASL mechanisms: they turn a client's responses into credentials, in one or several rounds. They
// do not verify the credentials. Pure: any thread. Source: RFC 4422, RFC 4616.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/auth/credentials.h"
#include "broker/base/result.h"
#include "broker/net/connection_info.h"

namespace warren::auth {

// The protocol sends it to the client, and passes the client's response to the exchange.
struct SaslChallenge {
  std::string bytes;
};
using SaslStep = std::variant<Credentials, SaslChallenge>;

// One client's exchange. It is called with each response until it returns credentials.
// Error: 502, the response is malformed.
using SaslExchange = std::function<Result<SaslStep>(std::string_view response)>;

struct SaslMechanism {
  std::string name;
  std::function<SaslExchange(const net::ConnectionInfo&)> begin;
  bool needs_tls = false;  // it is not offered on other connections
};

// PLAIN and AMQPLAIN.
std::vector<SaslMechanism> builtin_sasl_mechanisms();
// RFC 4505. Every client gets these credentials, which are verified like any others.
SaslMechanism anonymous_mechanism(const Credentials& credentials);
// Returns null if none has that name.
const SaslMechanism* find_mechanism(const std::vector<SaslMechanism>& mechanisms,
                                    std::string_view name);
std::vector<std::string> names_of(const std::vector<SaslMechanism>& mechanisms);

}  // namespace warren::auth
