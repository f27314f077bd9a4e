#include "broker/protocols/amqp091/handshake.h"

#include <fmt/format.h>
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>
#include <variant>
#include "broker/amqp_codec/table.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"

namespace warren::amqp091 {

using service::Credentials;

namespace {

// Those of RabbitMQ, all of which hold here.
constexpr std::string_view capabilities[] = {
    "publisher_confirms",           "exchange_exchange_bindings", "basic.nack",
    "consumer_cancel_notify",       "connection.blocked",         "consumer_priorities",
    "authentication_failure_close", "per_consumer_qos",           "direct_reply_to"};

std::unexpected<Error> malformed(std::string_view mechanism) {
  return fail(ReplyCode::syntax_error,
              fmt::format("malformed response of authentication mechanism {}", mechanism));
}

// RFC 4616: [authorization identity] NUL user NUL password.
Result<Credentials> read_plain(std::string_view response) {
  const std::size_t first = response.find('\0');
  if (first == std::string_view::npos) return malformed("PLAIN");
  const std::size_t second = response.find('\0', first + 1);
  if (second == std::string_view::npos) return malformed("PLAIN");
  if (response.find('\0', second + 1) != std::string_view::npos) return malformed("PLAIN");
  return Credentials{std::string(response.substr(first + 1, second - first - 1)),
                     std::string(response.substr(second + 1))};
}

// A field table without its length: LOGIN and PASSWORD.
Result<Credentials> read_amqplain(std::string_view response) {
  Result<amqp::FieldTable> table = amqp::decode_table_fields(response);
  if (!table) return malformed("AMQPLAIN");
  const auto user = table->as_string("LOGIN");
  const auto password = table->as_string("PASSWORD");
  if (!user || !password) return malformed("AMQPLAIN");
  return Credentials{std::string(*user), std::string(*password)};
}

Result<void> check_limit(std::string_view name, std::uint32_t asked, std::uint32_t least,
                         std::uint32_t ours) {
  if (asked != 0 && asked < least)
    return fail(ReplyCode::not_allowed,
                fmt::format("negotiated {} = {} is lower than the minimum allowed value ({})", name,
                            asked, least));
  if (ours != 0 && (asked == 0 || asked > ours))
    return fail(ReplyCode::not_allowed,
                fmt::format("negotiated {} = {} is higher than the maximum allowed value ({})",
                            name, asked, ours));
  return {};
}

Capabilities read_capabilities(const amqp::FieldTable& client_properties) {
  const amqp::FieldTable* table = client_properties.as_table("capabilities");
  if (table == nullptr) return {};
  auto has = [table](std::string_view name) { return table->as_bool(name).value_or(false); };
  return {has("consumer_cancel_notify"), has("connection.blocked"),
          has("authentication_failure_close")};
}

amqp::ConnectionStart make_start(const Settings& settings, std::string_view cluster_name) {
  amqp::FieldTable can;
  for (std::string_view name : capabilities)
    can.add(std::string(name), true);
  amqp::ConnectionStart start;
  start.server_properties.add("capabilities", std::move(can));
  start.server_properties.add("cluster_name", cluster_name);
  start.server_properties.add("copyright", settings.copyright);
  start.server_properties.add("information", settings.information);
  start.server_properties.add("platform", settings.platform);
  start.server_properties.add("product", settings.product);
  start.server_properties.add("version", settings.version);
  start.mechanisms.value = fmt::format("{}", fmt::join(settings.mechanisms, " "));
  start.locales.value = "en_US";
  return start;
}

Result<Credentials> read_response(const Settings& settings, const amqp::ConnectionStartOk& method) {
  const auto& offered = settings.mechanisms;
  if (std::ranges::find(offered, method.mechanism) != offered.end()) {
    if (method.mechanism == "PLAIN") return read_plain(method.response.value);
    if (method.mechanism == "AMQPLAIN") return read_amqplain(method.response.value);
  }
  return fail(ReplyCode::command_invalid,
              fmt::format("unknown authentication mechanism '{}'", method.mechanism));
}

Error login_refused(std::string_view mechanism) {
  return {ReplyCode::access_refused,
          fmt::format("Login was refused using authentication mechanism {}. For details see the "
                      "broker logfile.",
                      mechanism)};
}

}  // namespace

Handshake::Handshake(const Settings& settings, Arrival arrival, service::Client& client, Link& link,
                     Output& output)
    : settings_(settings),
      arrival_(std::move(arrival)),
      connected_at_ms_(runtime::wall_ms_now()),
      client_(client),
      link_(link),
      output_(output) {}

void Handshake::start() {
  step_ = Step::starting;
  output_.method(ChannelNumber{0},
                 make_start(settings_, client_.broker().catalog().cluster_name()));
}

Result<void> Handshake::on_method(const amqp::Method& method) {
  if (const auto* ok = std::get_if<amqp::ConnectionStartOk>(&method); ok && step_ == Step::starting)
    return on_start_ok(*ok);
  if (const auto* ok = std::get_if<amqp::ConnectionTuneOk>(&method); ok && step_ == Step::tuning)
    return on_tune_ok(*ok);
  if (const auto* open = std::get_if<amqp::ConnectionOpen>(&method); open && step_ == Step::opening)
    return on_open(*open);
  if (const auto* update = std::get_if<amqp::ConnectionUpdateSecret>(&method);
      update && step_ == Step::running)
    return on_update_secret(*update);
  return fail(ReplyCode::channel_error,
              fmt::format("unexpected method in connection state {}", step_name()));
}

std::string_view Handshake::step_name() const {
  if (step_ == Step::running) return "running";
  if (step_ == Step::opening) return "opening";
  return step_ == Step::tuning ? "tuning" : "starting";
}

Result<void> Handshake::on_start_ok(const amqp::ConnectionStartOk& method) {
  client_properties_ = amqp::encode_table(method.client_properties);
  client_properties_.shrink_to_fit();
  peer_can_ = read_capabilities(method.client_properties);
  mechanism_ = method.mechanism;
  const Result<Credentials> credentials = read_response(settings_, method);
  if (!credentials) return std::unexpected(credentials.error());
  if (const auto in = client_.login().log_in(*credentials, address()); !in) {
    runtime::log_warning("connection {}: {} login of user '{}' refused: {}", client_.name(),
                         mechanism_, credentials->user, in.error().text);
    step_ = Step::denied;
    return std::unexpected(login_refused(mechanism_));
  }
  output_.method(ChannelNumber{0}, amqp::ConnectionTune{settings_.channel_max, settings_.frame_max,
                                                        settings_.heartbeat_seconds});
  step_ = Step::tuning;
  return {};
}

Result<void> Handshake::on_tune_ok(const amqp::ConnectionTuneOk& method) {
  Result<void> good =
      check_limit("frame_max", method.frame_max, settings_.frame_max_minimum, settings_.frame_max);
  if (good) good = check_limit("channel_max", method.channel_max, 1, settings_.channel_max);
  if (!good) return good;
  tuned_ = method;
  link_.input().set_frame_max(tuned_.frame_max);
  output_.set_frame_max(tuned_.frame_max);
  link_.heartbeat().start(std::chrono::seconds(tuned_.heartbeat_seconds),
                          client_.broker().reactor().now());
  step_ = Step::opening;
  return {};
}

Result<void> Handshake::on_open(const amqp::ConnectionOpen& method) {
  if (arrival_.one_too_many)
    return fail(ReplyCode::not_allowed,
                fmt::format("connection refused: node connection limit ({}) is reached",
                            settings_.connection_max));
  if (auto entered = client_.login().enter(method.virtual_host); !entered) return entered;
  step_ = Step::running;
  output_.method(ChannelNumber{0}, amqp::ConnectionOpenOk{});
  runtime::log_info("connection {}: user '{}' authenticated and granted access to vhost '{}'",
                    client_.name(), client_.login().user().name, method.virtual_host);
  return {};
}

Result<void> Handshake::on_update_secret(const amqp::ConnectionUpdateSecret& method) {
  if (auto renewed = client_.renew(method.new_secret.value, address()); !renewed) return renewed;
  output_.method(ChannelNumber{0}, amqp::ConnectionUpdateSecretOk{});
  return {};
}

ConnectionListing Handshake::listing() const {
  ConnectionListing out;
  out.key = client_.key();
  out.name = client_.name();
  out.peer_host = arrival_.ends.peer_host;
  out.host = arrival_.ends.host;
  out.peer_port = arrival_.ends.peer_port;
  out.port = arrival_.ends.port;
  out.user = client_.login().user().name;
  out.vhost = client_.login().vhost();
  out.auth_mechanism = mechanism_;
  out.channel_max = tuned_.channel_max;
  out.frame_max = tuned_.frame_max;
  out.heartbeat_seconds = tuned_.heartbeat_seconds;
  out.connected_at_ms = connected_at_ms_;
  if (auto properties = amqp::decode_table(client_properties_))
    out.client_properties = *std::move(properties);
  return out;
}

}  // namespace warren::amqp091
