// The settings of TLS for clients, and of the PROXY protocol.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/config/ip_network.h"
#include "broker/config/plugins/plugin_titles.h"
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

using AssignTlsOption = std::string (*)(TlsOptions&, Text part, Text value);

// An option that every kind of listener has.
struct TlsOptionRow {
  Text name;
  Unit unit;
  AssignTlsOption assign;
  Text reason;  // {} stands for the protocols that use ssl_options
  Text default_text = "", choices = "";
};

template <std::string TlsFiles::* field>
std::string assign_tls_file(TlsOptions& options, Text, Text value) {
  options.files.*field = value;
  return {};
}

template <bool TlsOptions::* field>
std::string assign_tls_flag(TlsOptions& options, Text, Text value) {
  return keep(options.*field, parse_bool(value));
}

template <std::string TlsOptions::* field>
std::string assign_tls_choice(TlsOptions& options, Text, Text value) {
  options.*field = lower(value);
  return {};
}

template <std::map<std::string, std::string> TlsOptions::* list>
std::string assign_tls_item(TlsOptions& options, Text name, Text value) {
  (options.*list)[std::string(name)] = list == &TlsOptions::versions ? lower(value) : value;
  return {};
}

std::string assign_tls_depth(TlsOptions& options, Text, Text value) {
  const std::string problem = keep(options.depth, parse_number(value));
  return options.depth > 255 ? "the allowed range is 0 to 255" : problem;
}

std::string assign_sni_host(TlsOptions& options, Text part, Text value) {
  const std::size_t dot = part.rfind('.');
  const Text key = part.substr(dot + 1);
  if (dot == 0 || (key != "certfile" && key != "keyfile" && key != "password"))
    return "the key must end in a host name, and certfile, keyfile or password";
  TlsFiles& files = options.sni_hosts[lower(part.substr(0, dot))];
  (key == "certfile" ? files.certfile : key == "keyfile" ? files.keyfile : files.password) = value;
  return {};
}

constexpr TlsOptionRow tls_option_rows[] = {
    {"certfile", Unit::text, assign_tls_file<&TlsFiles::certfile>,
     "The PEM file with the certificate for {} clients, and any intermediate certificates"},
    {"keyfile", Unit::text, assign_tls_file<&TlsFiles::keyfile>,
     "The PEM file with the private key. If empty, the key is read from certfile"},
    {"password", Unit::text, assign_tls_file<&TlsFiles::password>,
     "The password of an encrypted private key"},
    {"cacertfile", Unit::text, assign_tls_file<&TlsFiles::cacertfile>,
     "The PEM file with the CAs that issue client certificates"},
    {"verify", Unit::choice, assign_tls_choice<&TlsOptions::verify>,
     "Whether clients are asked for a certificate", "verify_none", "verify_none|verify_peer"},
    {"fail_if_no_peer_cert", Unit::flag, assign_tls_flag<&TlsOptions::fail_if_no_peer_cert>,
     "Whether a client without a certificate is refused. If unset, it is true with verify_peer"},
    {"depth", Unit::none, assign_tls_depth,
     "The maximum number of intermediate certificates in a client's chain", "10"},
    {"crlfile", Unit::text, assign_tls_file<&TlsFiles::crlfile>,
     "A PEM file with certificate revocation lists, or a directory of such files"},
    {"crl_check", Unit::choice, assign_tls_choice<&TlsOptions::crl_check>,
     "Which of a client's certificates are checked for revocation: all, only its own (peer), or "
     "those whose issuer has a list (best_effort). If unset, it is true with crlfile",
     "", "true|false|peer|best_effort"},
    {"versions.$name", Unit::choice, assign_tls_item<&TlsOptions::versions>,
     "An allowed protocol version. The default is tlsv1.3 and tlsv1.2. Older ones are ignored", "",
     "tlsv1.3|tlsv1.2|tlsv1.1|tlsv1|sslv3"},
    {"ciphers.$name", Unit::text, assign_tls_item<&TlsOptions::ciphers>,
     "An allowed cipher suite, by its OpenSSL or RFC name. The default is AES-GCM and ChaCha20 "
     "with forward secrecy"},
    {"honor_cipher_order", Unit::flag, assign_tls_flag<&TlsOptions::honor_cipher_order>,
     "Whether the server's order of cipher suites takes precedence over the client's", "true"},
    {"reuse_sessions", Unit::flag, assign_tls_flag<&TlsOptions::reuse_sessions>,
     "Whether clients may resume a session with a ticket", "true"},
    {"sni_hosts.$name.$key", Unit::text, assign_sni_host,
     "The certfile, keyfile or password for clients that ask for this host name. Write a backslash "
     "before each dot in the name"},
};

void add_https_listener(Rows& rows, const std::string& name, Endpoint TlsSettings::* listener,
                        const std::string& reason) {
  const Assign port = [listener](S& s, Text, Text value) {
    return keep((s.tls.*listener).port, parse_port(lower(value) == "none" ? "0" : value));
  };
  const Assign host = [listener](S& s, Text, Text value) {
    (s.tls.*listener).host = without_brackets(value);
    return std::string();
  };
  rows.push_back({name + ".ssl.port", Unit::port, port, reason});
  rows.push_back({name + ".ssl.ip", Unit::text, host,
                  fmt::format("The address of {0}.ssl.port. If unset, it is {0}.tcp.ip. If that is "
                              "unset too, or with RabbitMQ's files, it is all addresses",
                              name)});
}

std::string assign_amqps_listener(S& s, Text name, Text value) {
  auto endpoint = parse_listener(value);
  if (!endpoint) return endpoint.error();
  s.tls.amqp_listeners[std::string(name)] = *std::move(endpoint);
  return {};
}

std::string clear_amqps_listeners(S& s, Text, Text value) {
  s.tls.amqp_listeners.clear();
  return lower(value) == "none"
             ? ""
             : fmt::format("'{}' is not allowed here: the only value is none", value);
}

std::string assign_tls_timeout(S& s, Text, Text value) {
  const std::string problem = keep(s.tls.handshake_timeout, parse_milliseconds(value));
  const auto ms = static_cast<std::uint64_t>(s.tls.handshake_timeout.count());
  return ms < 1 || ms > hour_ms ? "the allowed range is 1 ms to 1 h" : problem;
}

std::string assign_shovel_directory(S& s, Text, Text value) {
  s.tls.shovel_directory = value;
  return value.empty() || value.starts_with('/') ? "" : "an absolute path is needed";
}

std::string assign_java_tickets(S& s, Text, Text value) {
  return keep(s.tls.amqp_options.tickets_for_java, parse_bool(value));
}

std::string assign_proxy_protocol(S& s, Text, Text value) {
  return keep(s.tls.proxy_protocol, parse_bool(value));
}

std::string assign_trusted_proxy(S& s, Text name, Text value) {
  if (!IpNetwork::parse(value))
    return fmt::format("'{}' is not an IP address, or a network such as 10.0.0.0/24", value);
  s.tls.trusted_proxies[std::string(name)] = value;
  return {};
}

}  // namespace

void add_tls_options(Rows& rows, Text prefix, const std::function<TlsOptions*(S&)>& options) {
  std::vector<Text> titles = protocol_titles();
  titles.insert(titles.begin(), "AMQP");
  const std::string protocols = in_words(titles, "and");
  for (const TlsOptionRow& row : tls_option_rows) {
    const Assign assign = [&row, options](S& s, Text part, Text value) {
      if (!row.choices.empty() && std::ranges::count(split(row.choices, '|'), lower(value)) == 0)
        return fmt::format("'{}' is not allowed here: use one of {}", value, row.choices);
      return row.assign(*options(s), part, value);
    };
    rows.push_back({fmt::format("{}.{}", prefix, row.name), row.unit, assign,
                    prefix == "ssl_options"
                        ? fmt::format(fmt::runtime(row.reason), protocols)
                        : fmt::format("Like ssl_options.{}, for {}.port", row.name, prefix),
                    0, any, std::string(row.choices), std::string(row.default_text)});
  }
}

Rows tls_rows() {
  Rows rows{
      {"proxy_protocol", Unit::flag, Assign(assign_proxy_protocol),
       "Whether AMQP connections from warren.trusted_proxies begin with a PROXY header", 0, any, "",
       "false"},
      {"warren.trusted_proxies.$name", Unit::text, Assign(assign_trusted_proxy),
       "The address or network of load balancers that send a PROXY header"},
      {"warren.shovel_certificates_dir", Unit::text, Assign(assign_shovel_directory),
       "The directory of the certificates and keys that the URI of a shovel or a federation "
       "upstream may name. If empty, a URI cannot name any file"},
      {"warren.tls_tickets_for_java", Unit::flag, Assign(assign_java_tickets),
       "Whether AMQP clients in Java may resume TLS 1.3 sessions. RabbitMQ's Java client then "
       "cannot connect in NIO mode",
       0, any, "", "false"},
      {"listeners.ssl.$name", Unit::port, Assign(assign_amqps_listener),
       "The port or address:port of an AMQP listener with TLS, usually 5671"},
      {"listeners.ssl", Unit::text, Assign(clear_amqps_listeners),
       "Set to none to disable all AMQP listeners with TLS"},
      {"ssl_handshake_timeout", Unit::milliseconds, Assign(assign_tls_timeout),
       "The time that a client has for the TLS handshake, and a proxy for its header", 1, hour_ms,
       "", "5000"}};
  add_tls_options(rows, "ssl_options", [](S& s) { return &s.tls.amqp_options; });
  add_https_listener(rows, "management", &TlsSettings::management,
                     "The HTTPS port of the HTTP API, usually 15671. The plain port then stays "
                     "open only if management.tcp.port is set");
  add_tls_options(rows, "management.ssl", [](S& s) { return &s.tls.management_options; });
  add_https_listener(rows, "prometheus", &TlsSettings::prometheus,
                     "The HTTPS port for Prometheus metrics, usually 15691");
  add_tls_options(rows, "prometheus.ssl", [](S& s) { return &s.tls.prometheus_options; });
  return rows;
}

}  // namespace warren::config::tables
