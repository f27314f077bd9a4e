#include "broker/protocols/stomp/handshake.h"

#include <fmt/format.h>
#include <utility>
#include <variant>

#include "broker/auth/http_basic.h"
#include "broker/base/utf8.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/client_description.h"
#include "broker/service/names.h"

namespace warren::stomp {

Handshake::Handshake(ConnectionContext& context, net::BufferedStream& stream,
                     std::function<void()> on_connected)
    : context_(context),
      stream_(stream),
      on_connected_(std::move(on_connected)),
      connected_at_ms_(runtime::wall_ms_now()) {}

Checked<void> Handshake::start(const Head& first) {
  is_implicit_ = !first.is_connect();
  if (is_implicit_ && !context_.settings.implicit_connect)
    return fatal("Illegal command", "The first frame must be CONNECT.\n");
  const Head connect = is_implicit_ ? Head() : first;
  const Checked<Negotiated> negotiated = negotiate(connect);
  if (!negotiated) return std::unexpected(negotiated.error());
  negotiated_ = *negotiated;
  const auth::Credentials credentials = choose_credentials(connect);
  if (mechanism_ == "config" && credentials.user.empty())
    return fatal("Bad CONNECT", "CONNECT needs the headers 'login' and 'passcode'.\n");
  const std::string vhost(value_of(connect, "host").value_or(context_.settings.default_vhost));
  if (!is_utf8(credentials.user) || !is_utf8(vhost))
    return fatal("Bad CONNECT", "'login' and 'host' must be UTF-8.\n");
  context_.client.login().log_in(
      credentials, stream_.info(),
      std::bind_front(&Handshake::on_login, this, credentials.user, vhost));
  return {};
}

// The parser could not apply this rule of STOMP 1.0, because the version was still unknown.
std::optional<std::string_view> Handshake::value_of(const Head& connect,
                                                    std::string_view name) const {
  std::optional<std::string_view> value = connect.find(name);
  while (negotiated_.version == Version::v1_0 && value && value->starts_with(' '))
    value->remove_prefix(1);
  return value;
}

auth::Credentials Handshake::choose_credentials(const Head& connect) {
  const Settings& settings = context_.settings;
  const net::ConnectionInfo& info = stream_.info();
  mechanism_ = "config";
  if (auto from_http = auth::parse_basic(info.http_authorization)) return *std::move(from_http);
  const std::optional<std::string_view> passcode = value_of(connect, "passcode");
  if (const std::optional<std::string_view> login = value_of(connect, "login")) {
    mechanism_ = "stomp_headers";
    return {std::string(*login), std::string(passcode.value_or(""))};
  }
  if (settings.certificate_login && info.tls && info.tls->peer) {
    mechanism_ = "ssl";
    return std::get<auth::Credentials>(settings.certificate_login->begin(info)("").value());
  }
  return {settings.default_user, std::string(passcode.value_or(settings.default_pass))};
}

void Handshake::on_login(const std::string& user, const std::string& vhost,
                         const Result<void>& result) {
  if (!result) return refuse(fmt::format("Access refused for user '{}'", user), result.error());
  context_.client.login().enter(vhost, std::bind_front(&Handshake::on_entered, this, vhost));
}

void Handshake::on_entered(const std::string& vhost, Result<void> result) {
  service::Client& client = context_.client;
  if (result) result = client.login().quota().open_channel(client.context().catalog());
  if (!result) return refuse(fmt::format("Virtual host '{}' access denied", vhost), result.error());
  context_.session_id = service::random_name("session-");
  context_.output.set_version(negotiated_.version);
  stream_.heartbeat().start(Milliseconds(negotiated_.receive_interval_ms),
                            client.context().reactor().now());
  stream_.heartbeat().set_send_interval(Milliseconds(negotiated_.send_interval_ms));
  if (!is_implicit_) write_connected();
  runtime::log_info("connection {}: user '{}' authenticated and granted access to vhost '{}' ({})",
                    client.name(), client.login().user().name, vhost, protocol_name());
  on_connected_();
}

void Handshake::refuse(std::string detail, const Error& cause) {
  runtime::log_warning("connection {}: STOMP login refused: {}", context_.client.name(),
                       cause.text);
  context_.report(fatal("Bad CONNECT", std::move(detail)).error());
}

// RabbitMQ answers in whole seconds. The client's own, longer intervals still apply.
void Handshake::write_connected() {
  const Settings& settings = context_.settings;
  HeadWriter frame = context_.output.begin("CONNECTED");
  if (!settings.hide_server_info) frame.add("server", settings.product + "/" + settings.version);
  frame.add("session", context_.session_id);
  frame.add("heart-beat", fmt::format("{},{}", negotiated_.send_interval_ms / 1000 * 1000,
                                      negotiated_.receive_interval_ms / 1000 * 1000));
  context_.output.send(frame.add("version", version_name(negotiated_.version)));
}

std::string Handshake::protocol_name() const {
  return fmt::format("{}STOMP {}", stream_.info().websocket ? "Web " : "",
                     version_name(negotiated_.version));
}

void Handshake::describe(service::ClientDescription& description) const {
  auto& row = description.row;
  row.protocol = protocol_name();
  row.auth_mechanism = mechanism_;
  row.channel_max = 1;
  row.timeout_s = negotiated_.receive_interval_ms / 1000;
  row.connected_at_ms = connected_at_ms_;
  description.properties.add("product", "STOMP client");
  description.properties.add("session_id", context_.session_id);
  description.properties.add("version", version_name(negotiated_.version));
  description.properties.add("implicit_connect", context_.settings.implicit_connect);
}

}  // namespace warren::stomp
