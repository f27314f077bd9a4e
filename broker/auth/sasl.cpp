#include "broker/auth/sasl.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/amqp_codec/table.h"

namespace warren::auth {

namespace {

std::unexpected<Error> malformed(std::string_view mechanism) {
  return fail(ReplyCode::syntax_error,
              fmt::format("malformed response of authentication mechanism {}", mechanism));
}

// RFC 4616: [authorization identity] NUL user NUL password.
Result<SaslStep> read_plain(std::string_view response) {
  const std::size_t first = response.find('\0');
  if (first == std::string_view::npos) return malformed("PLAIN");
  const std::size_t second = response.find('\0', first + 1);
  if (second == std::string_view::npos) return malformed("PLAIN");
  if (response.find('\0', second + 1) != std::string_view::npos) return malformed("PLAIN");
  return Credentials{std::string(response.substr(first + 1, second - first - 1)),
                     std::string(response.substr(second + 1))};
}

// A field table without its length: LOGIN and PASSWORD.
Result<SaslStep> read_amqplain(std::string_view response) {
  Result<amqp::FieldTable> table = amqp::decode_table_fields(response);
  if (!table) return malformed("AMQPLAIN");
  const auto user = table->as_string("LOGIN");
  const auto password = table->as_string("PASSWORD");
  if (!user || !password) return malformed("AMQPLAIN");
  return Credentials{std::string(*user), std::string(*password)};
}

}  // namespace

std::vector<SaslMechanism> builtin_sasl_mechanisms() {
  return {{"PLAIN", [](const net::ConnectionInfo&) { return read_plain; }},
          {"AMQPLAIN", [](const net::ConnectionInfo&) { return read_amqplain; }}};
}

SaslMechanism anonymous_mechanism(const Credentials& credentials) {
  const SaslExchange exchange = [credentials](std::string_view) { return SaslStep(credentials); };
  return {"ANONYMOUS", [exchange](const net::ConnectionInfo&) { return SaslExchange(exchange); }};
}

const SaslMechanism* find_mechanism(const std::vector<SaslMechanism>& mechanisms,
                                    std::string_view name) {
  const auto found = std::ranges::find(mechanisms, name, &SaslMechanism::name);
  return found == mechanisms.end() ? nullptr : &*found;
}

std::vector<std::string> names_of(const std::vector<SaslMechanism>& mechanisms) {
  std::vector<std::string> names(mechanisms.size());
  std::ranges::transform(mechanisms, names.begin(), &SaslMechanism::name);
  return names;
}

}  // namespace warren::auth
