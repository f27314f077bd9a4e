#include "broker/protocols/amqp091/handshake.h"

#include <fmt/format.h>
#include <chrono>
#include <cstddef>
#include <utility>
#include <variant>
#include "broker/amqp_codec/federation_hops.h"
#include "broker/amqp_codec/native_frames.h"
#include "broker/amqp_codec/retry_frames.h"
#include "broker/amqp_codec/table.h"
#include "broker/auth/public_cluster_id.h"
#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/client_description.h"

namespace warren::amqp091 {

namespace {

// RabbitMQ's capabilities, all of which are supported.
constexpr std::string_view capabilities[] = {
    "publisher_confirms",           "exchange_exchange_bindings", "basic.nack",
    "consumer_cancel_notify",       "connection.blocked",         "consumer_priorities",
    "authentication_failure_close", "per_consumer_qos",           "direct_reply_to"};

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
  return {has("consumer_cancel_notify"),       has("connection.blocked"),
          has("authentication_failure_close"), has("warren.blocked_updates"),
          has(amqp::native_frames_capability), has(amqp::selective_retry_capability)};
}

std::string mechanisms_for(const Settings& settings, const net::ConnectionInfo& connection) {
  std::string names;
  for (const auth::SaslMechanism& mechanism : settings.mechanisms)
    if (connection.tls || !mechanism.needs_tls)
      names += (names.empty() ? "" : " ") + mechanism.name;
  return names;
}

amqp::ConnectionStart make_start(const Settings& settings, const catalog::Snapshot& catalog,
                                 const net::ConnectionInfo& connection) {
  amqp::FieldTable can;
  for (std::string_view name : capabilities)
    can.add(std::string(name), true);
  amqp::ConnectionStart start;
  start.server_properties.add("capabilities", std::move(can));
  start.server_properties.add("cluster_name", catalog.cluster_name());
  start.server_properties.add("copyright", settings.copyright);
  start.server_properties.add("information", settings.information);
  start.server_properties.add("platform", settings.platform);
  start.server_properties.add("product", settings.product);
  start.server_properties.add("version", settings.version);
  start.server_properties.add(std::string(amqp::cluster_id_property),
                              auth::public_cluster_id(catalog));
  start.mechanisms.value = mechanisms_for(settings, connection);
  start.locales.value = "en_US";
  return start;
}

Error login_refused(std::string_view mechanism) {
  return {ReplyCode::access_refused,
          fmt::format("Login was refused using authentication mechanism {}. For details see the "
                      "broker logfile.",
                      mechanism)};
}

}  // namespace

Handshake::Handshake(const Settings& settings, service::Client& client, Transport transport,
                     std::optional<std::uint32_t> exceeded_limit, OnError on_error)
    : settings_(settings),
      exceeded_limit_(exceeded_limit),
      connected_at_ms_(runtime::wall_ms_now()),
      client_(client),
      stream_(transport.stream),
      input_(transport.input),
      output_(transport.output),
      on_error_(std::move(on_error)) {}

void Handshake::start() {
  step_ = Step::starting;
  output_.method(ChannelNumber{0},
                 make_start(settings_, client_.context().catalog(), stream_.info()));
}

Result<void> Handshake::on_method(const amqp::Method& method) {
  if (const auto* ok = std::get_if<amqp::ConnectionStartOk>(&method); ok && step_ == Step::starting)
    return on_start_ok(*ok);
  if (const auto* ok = std::get_if<amqp::ConnectionSecureOk>(&method);
      ok && step_ == Step::securing)
    return on_response(ok->response.value, amqp::ConnectionSecureOk::info);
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
  if (step_ == Step::opening || step_ == Step::entering) return "opening";
  if (step_ == Step::securing) return "securing";
  return step_ == Step::tuning ? "tuning" : "starting";
}

Result<void> Handshake::on_start_ok(const amqp::ConnectionStartOk& method) {
  client_properties_ = amqp::encode_table(method.client_properties);
  client_properties_.shrink_to_fit();
  peer_can_ = read_capabilities(method.client_properties);
  mechanism_ = method.mechanism;
  const auth::SaslMechanism* mechanism = auth::find_mechanism(settings_.mechanisms, mechanism_);
  if (mechanism == nullptr)
    return fail(ReplyCode::command_invalid,
                fmt::format("unknown authentication mechanism '{}'", mechanism_));
  sasl_ = mechanism->begin(stream_.info());
  return on_response(method.response.value, amqp::ConnectionStartOk::info);
}

Result<void> Handshake::on_response(std::string_view response, const amqp::MethodInfo& method) {
  const Result<auth::SaslStep> next = sasl_(response);
  if (!next) return std::unexpected(next.error());
  if (const auto* challenge = std::get_if<auth::SaslChallenge>(&*next)) {
    output_.method(ChannelNumber{0}, amqp::ConnectionSecure{{challenge->bytes}});
    step_ = Step::securing;
    return {};
  }
  sasl_ = nullptr;
  step_ = Step::authenticating;
  const auto& credentials = std::get<auth::Credentials>(*next);
  client_.login().log_in(credentials, stream_.info(),
                         std::bind_front(&Handshake::on_login, this, credentials.user, method));
  return {};
}

void Handshake::on_login(const std::string& user, const amqp::MethodInfo& method,
                         const Result<void>& result) {
  if (!result) {
    runtime::log_warning("connection {}: {} login of user '{}' refused: {}", client_.name(),
                         mechanism_, user, result.error().text);
    step_ = Step::denied;
    return on_error_(login_refused(mechanism_), method);
  }
  output_.method(ChannelNumber{0}, amqp::ConnectionTune{settings_.channel_max, settings_.frame_max,
                                                        settings_.heartbeat_seconds});
  step_ = Step::tuning;
}

Result<void> Handshake::on_tune_ok(const amqp::ConnectionTuneOk& method) {
  Result<void> good =
      check_limit("frame_max", method.frame_max, settings_.frame_max_minimum, settings_.frame_max);
  if (good) good = check_limit("channel_max", method.channel_max, 1, settings_.channel_max);
  if (!good) return good;
  tuned_ = method;
  input_.set_frame_max(tuned_.frame_max);
  output_.set_frame_max(tuned_.frame_max);
  stream_.heartbeat().start(std::chrono::seconds(tuned_.heartbeat_seconds),
                            client_.context().reactor().now());
  step_ = Step::opening;
  return {};
}

Result<void> Handshake::on_open(const amqp::ConnectionOpen& method) {
  if (exceeded_limit_)
    return fail(
        ReplyCode::not_allowed,
        fmt::format("connection refused: node connection limit ({}) is reached", *exceeded_limit_));
  step_ = Step::entering;
  client_.login().enter(method.virtual_host, std::bind_front(&Handshake::on_entered, this));
  return {};
}

void Handshake::on_entered(const Result<void>& result) {
  if (!result) return on_error_(result.error(), amqp::ConnectionOpen::info);
  step_ = Step::running;
  if (peer_can_.native_frames) output_.offer_native_frames(client_.login());
  std::string granted;
  if (peer_can_.native_frames && output_.has_native_frames())
    granted = amqp::native_frames_capability;
  if (peer_can_.selective_retry) {
    output_.enable_retry_frames();
    granted.append(granted.empty() ? "" : " ").append(amqp::selective_retry_capability);
  }
  output_.method(ChannelNumber{0}, amqp::ConnectionOpenOk{granted});
  runtime::log_info("connection {}: user '{}' authenticated and granted access to vhost '{}'",
                    client_.name(), client_.login().user().name, client_.login().vhost());
}

// The method renews tokens that expire. As in RabbitMQ, it ignores the secret of a password user.
Result<void> Handshake::on_update_secret(const amqp::ConnectionUpdateSecret& method) {
  is_renewing_ = true;
  client_.login().renew(method.new_secret.value, stream_.info(),
                        std::bind_front(&Handshake::on_renewed, this));
  return {};
}

void Handshake::on_renewed(const Result<void>& result) {
  is_renewing_ = false;
  if (!result) return on_error_(result.error(), amqp::ConnectionUpdateSecret::info);
  client_.cancel_unreadable();
  output_.method(ChannelNumber{0}, amqp::ConnectionUpdateSecretOk{});
}

void Handshake::describe(service::ClientDescription& description) const {
  inspect::Connection& row = description.row;
  row.auth_mechanism = mechanism_;
  row.channel_max = tuned_.channel_max;
  row.frame_max = tuned_.frame_max;
  row.timeout_s = tuned_.heartbeat_seconds;
  row.connected_at_ms = connected_at_ms_;
  if (auto properties = amqp::decode_table(client_properties_))
    description.properties = *std::move(properties);
}

}  // namespace warren::amqp091
