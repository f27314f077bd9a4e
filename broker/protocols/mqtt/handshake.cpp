#include "broker/protocols/mqtt/handshake.h"

#include <fmt/format.h>
#include <algorithm>
#include <functional>
#include <utility>

#include "broker/protocols/mqtt/codec/encode.h"
#include "broker/protocols/mqtt/codec/properties.h"
#include "broker/protocols/mqtt/codec/publish_converter.h"
#include "broker/protocols/mqtt/codec/topic.h"
#include "broker/protocols/mqtt/login_rules.h"
#include "broker/protocols/mqtt/session/will.h"
#include "broker/runtime/log.h"
#include "broker/service/client_description.h"
#include "broker/service/names.h"

namespace warren::mqtt {

namespace {

// The id is stored with each of the client's messages.
constexpr std::size_t longest_client_id = 1024;
// A connection keeps the properties of its CONNECT for as long as it lasts.
constexpr std::size_t listed_property_bytes = 4096;
constexpr Milliseconds lease_retry_delay{250};

metrics::Protocol metrics_protocol(Version version) {
  if (version == Version::v5) return metrics::Protocol::mqtt50;
  return version == Version::v3_1 ? metrics::Protocol::mqtt310 : metrics::Protocol::mqtt311;
}

std::string_view listed_version(Version version) {
  if (version == Version::v5) return "5-0";
  return version == Version::v3_1 ? "3-1" : "3-1-1";
}

}  // namespace

Handshake::Handshake(ConnectionContext& context, net::BufferedStream& stream)
    : context_(context),
      stream_(stream),
      connected_at_ms_(context.client.context().reactor().wall_ms()),
      started_at_(context.client.context().reactor().now()) {}

Decoded<void> Handshake::on_connect(const Packet& packet, const net::ConnectionSlot& slot) {
  step_ = Step::authorizing;
  const Decoded<Version> version = decode_version(packet);
  if (!version) return std::unexpected(version.error());
  context_.version = *version;
  service::Login& login = context_.client.login();
  login.set_protocol(metrics_protocol(*version));
  const Decoded<Connect> connect = decode_connect(packet);
  if (!connect) return std::unexpected(connect.error());
  context_.maximum_packet_size = connect->maximum_packet_size;
  if (auto admitted = check_admission(*connect, slot); !admitted) return admitted;
  Decoded<auth::Credentials> credentials =
      credentials_of(*connect, stream_.info(), context_.settings,
                     context_.client.context().catalog().parameters());
  if (!credentials) return std::unexpected(credentials.error());

  pending_ = std::make_unique<Pending>();
  const Milliseconds age = stream_.request_age();  // before the clock, in case the process stalls
  const BootTime received_at = context_.client.context().reactor().now() - age;
  // A WebSocket client sends CONNECT right after the upgrade. The kernel's age may be that of a
  // later ping or Close frame.
  pending_->session.arrived_at =
      stream_.info().websocket ? std::min(started_at_, received_at) : received_at;
  negotiate(*connect);
  if (connect->will)
    if (auto kept = keep_will(*connect->will); !kept) return kept;
  pending_->session.vhost = credentials->vhost;
  credentials->client_id = context_.client_id;
  mechanism_ = connect->password ? "PLAIN" : "ANONYMOUS";
  if (credentials->proof == auth::Proof::certificate) mechanism_ = "EXTERNAL";
  login.log_in(*credentials, stream_.info(),
               std::bind_front(&Handshake::on_login, this, credentials->user));
  return {};
}

Decoded<void> Handshake::check_admission(const Connect& connect,
                                         const net::ConnectionSlot& slot) const {
  if (slot.is_over_limit())
    return packet_error(ReasonCode::quota_exceeded, "the node's connection limit is reached");
  if (connect.authentication_method)
    return packet_error(ReasonCode::bad_authentication_method,
                        "enhanced authentication is not supported");
  if (connect.client_id.empty() && !connect.clean_start && connect.version != Version::v5)
    return packet_error(ReasonCode::client_identifier_not_valid,
                        "a persistent session needs a client id");
  if (connect.client_id.size() > longest_client_id)
    return packet_error(ReasonCode::client_identifier_not_valid, "the client id is too long");
  return {};
}

void Handshake::negotiate(const Connect& connect) {
  const Settings& settings = context_.settings;
  const bool is_v5 = connect.version == Version::v5;
  Connack& connack = pending_->connack;
  connack.receive_maximum = settings.receive_maximum;
  connack.maximum_packet_size = settings.packet_limit();
  connack.topic_alias_maximum = settings.topic_alias_maximum;
  context_.is_bridge = connect.is_bridge;
  context_.receive_maximum = connect.receive_maximum;
  context_.topic_alias_maximum = connect.topic_alias_maximum;
  properties_ = connect.properties.substr(0, listed_property_bytes);
  clean_start_ = connect.clean_start;
  has_will_ = connect.will.has_value();

  context_.client_id = connect.client_id;
  if (connect.client_id.empty()) {
    context_.client_id = service::random_name("");
    connack.assigned_client_id = context_.client_id;
  }
  const std::uint32_t expiry = is_v5 || connect.clean_start ? connect.session_expiry_s : UINT32_MAX;
  context_.session_expiry_seconds = std::min(expiry, settings.max_session_expiry_interval_seconds);
  if (context_.session_expiry_seconds != expiry)
    connack.session_expiry_s = context_.session_expiry_seconds;

  keep_alive_s_ = connect.keep_alive_s;
  const std::uint16_t longest = settings.max_keepalive_seconds;
  if (is_v5 && longest > 0 && (keep_alive_s_ == 0 || keep_alive_s_ > longest))
    connack.server_keep_alive_s = keep_alive_s_ = longest;

  pending_->session.client_id = context_.client_id;
  pending_->session.exchange = settings.exchange;
  pending_->session.clean_start = connect.clean_start;
  pending_->session.expiry_s = context_.session_expiry_seconds;
}

Decoded<void> Handshake::keep_will(const Will& will) {
  const Settings& settings = context_.settings;
  if (will.message.payload.size() > settings.max_message_size)
    return packet_error(ReasonCode::packet_too_large, "the will is larger than max_message_size");
  to_routing_key(will.message.topic, settings.sparkplug, pending_->will_routing_key);
  PublishConverter converter;
  const Decoded<service::Message> message = converter.convert(
      will.message,
      {settings.exchange, pending_->will_routing_key, context_.client_id, connected_at_ms_});
  if (!message) return std::unexpected(message.error());
  pending_->session.will = encode_will(*message);
  pending_->session.will_delay_s = will.delay_s;
  return {};
}

void Handshake::on_login(const std::string& user, const Result<void>& result) {
  if (!result)
    return context_.fail(
        result.error().code == ReplyCode::internal_error ? ReasonCode::server_unavailable
                                                         : ReasonCode::bad_user_name_or_password,
        fmt::format("login of user '{:.255}' refused: {}", user, result.error().text));
  context_.client.login().enter(pending_->session.vhost,
                                std::bind_front(&Handshake::on_entered, this));
}

void Handshake::on_entered(const Result<void>& result) {
  if (result) return authorize_will();
  service::Client& client = context_.client;
  ReasonCode reason = ReasonCode::not_authorized;
  if (client.login().quota().was_refused())
    reason = ReasonCode::quota_exceeded;
  else if (service::is_due_to_outage(result.error()))
    reason = ReasonCode::server_unavailable;
  else if (!client.context().catalog().vhost_exists(pending_->session.vhost))
    reason = ReasonCode::bad_user_name_or_password;
  context_.fail(reason, result.error().text);
}

void Handshake::authorize_will() {
  if (!pending_->session.will.empty()) {
    service::Login& login = context_.client.login();
    const auto allowed =
        login.attempt([this] { return context_.check_publish(pending_->will_routing_key); });
    if (!allowed) return login.when_decided(pending_->guard.guard([this] { authorize_will(); }));
    if (!*allowed) return context_.fail_with(allowed->error());
    will_permission_ = std::make_unique<WillPermission>(context_, pending_->will_routing_key);
    will_permission_->add_owner(pending_->session.will);
  }
  read_session();
}

// Without the lease, this node's catalog may lack subscriptions. It polls, because a callback for
// when_routable() would outlive each client that gives up.
void Handshake::read_session() {
  const service::ReactorContext& node = context_.client.context();
  if (!node.definitions().may_route()) {
    if (!pending_->lease_retry) pending_->lease_retry.emplace(node.reactor());
    return pending_->lease_retry->start(lease_retry_delay, [this] { read_session(); });
  }
  pending_->permissions.collect(context_, clean_start_);
  authorize_session();
}

void Handshake::authorize_session() {
  service::Login& login = context_.client.login();
  const auto allowed = login.attempt([this] { return pending_->permissions.check(context_); });
  if (!allowed) return login.when_decided(pending_->guard.guard([this] { authorize_session(); }));
  if (!*allowed) return refuse_session(allowed->error());
  authorize_expiry();
}

// A short expiry discards the session like a clean start. A client that may not do that gets the
// longest expiry, because the takeover overwrites the previous value.
void Handshake::authorize_expiry() {
  service::Login& login = context_.client.login();
  const auto allowed = login.attempt([this] { return check_session_expiry_permission(context_); });
  if (!allowed) return login.when_decided(pending_->guard.guard([this] { authorize_expiry(); }));
  if (!*allowed && may_set_expiry_) {
    if (step_ == Step::opening_session || clean_start_ ||
        service::is_due_to_outage(allowed->error()))
      return refuse_session(allowed->error());
    may_set_expiry_ = false;
    context_.session_expiry_seconds = context_.settings.max_session_expiry_interval_seconds;
    pending_->session.expiry_s = context_.session_expiry_seconds;
    pending_->connack.session_expiry_s = context_.session_expiry_seconds;
  }
  if (step_ == Step::opening_session) return accept();
  step_ = Step::opening_session;
  context_.session.open(std::move(pending_->session));
}

void Handshake::refuse_session(const Error& error) {
  // The takeover has overwritten the expiry. A refused client must not shorten it.
  if (step_ == Step::opening_session)
    context_.session_expiry_seconds = context_.settings.max_session_expiry_interval_seconds;
  // Only the log gets the cause, which names another user's topic.
  runtime::log_warning("connection {}: {}", context_.client.name(), error.text);
  if (service::is_due_to_outage(error))
    return context_.fail(ReasonCode::server_unavailable, "the permissions cannot be checked");
  context_.fail(ReasonCode::not_authorized, "no permission for the session of this client id");
}

void Handshake::on_session_opened(bool is_present, std::function<void()> on_accepted) {
  // The client then subscribes again, and still gets the messages that are left.
  pending_->connack.session_present = is_present && context_.session.is_complete();
  if (is_present && !context_.session.is_complete())
    runtime::log_warning(
        "connection {}: a queue or a binding of the session of MQTT client '{}' is missing, so the "
        "client is told that it has no session",
        context_.client.name(), context_.client_id);
  pending_->on_accepted = std::move(on_accepted);
  // The previous client may have subscribed since the first check.
  if (is_present) return read_session();
  accept();
}

void Handshake::cancel() {
  if (!pending_) return;
  pending_->guard.cut();
  pending_->lease_retry.reset();
}

void Handshake::accept() {
  const service::Client& client = context_.client;
  step_ = Step::complete;
  encode(context_.output.packets(), context_.version, pending_->connack);
  const std::function<void()> on_accepted = std::move(pending_->on_accepted);
  pending_.reset();
  // The timeout is two intervals, and must be one and a half times the keep-alive.
  stream_.heartbeat().start(Milliseconds(750) * keep_alive_s_, client.context().reactor().now());
  runtime::log_info(
      "connection {}: user '{}' authenticated and granted access to vhost '{}' (MQTT client '{}')",
      client.name(), client.login().user().name, client.login().vhost(), context_.client_id);
  on_accepted();
}

void Handshake::refuse(ReasonCode reason, std::string_view text) {
  using enum ReasonCode;
  const bool is_invalid = reason == malformed_packet || reason == protocol_error ||
                          reason == topic_name_invalid || reason == packet_too_large;
  if (step_ == Step::connect || (is_invalid && context_.version != Version::v5)) return;
  // These codes are valid only in a DISCONNECT.
  if (reason == server_shutting_down || reason == session_taken_over ||
      reason == administrative_action || reason == maximum_connect_time)
    reason = server_unavailable;
  // The text would tell whether the user exists.
  if (reason == bad_user_name_or_password) text = {};
  encode(context_.output.packets(), context_.version,
         Connack{.reason = reason, .reason_string = text}, context_.maximum_packet_size);
}

void Handshake::describe(service::ClientDescription& description) const {
  inspect::Connection& row = description.row;
  row.protocol = fmt::format("{}MQTT {}", stream_.info().websocket ? "Web " : "",
                             listed_version(context_.version));
  row.auth_mechanism = mechanism_;
  row.frame_max = context_.settings.packet_limit();
  row.timeout_s = keep_alive_s_;
  row.connected_at_ms = connected_at_ms_;
  amqp::FieldTable user_properties;
  PropertyReader list(properties_);
  for (Property property; list.next(property);)
    if (property.id == PropertyId::user_property && property.name.size() <= UINT8_MAX)
      user_properties.add(std::string(property.name), property.value);
  description.properties.set("client_id", context_.client_id);
  description.properties.set("clean_sess", clean_start_);
  description.properties.set("will_msg", has_will_);
  description.properties.set("exchange", context_.settings.exchange);
  if (!user_properties.empty())
    description.properties.set("user_property", std::move(user_properties));
}

}  // namespace warren::mqtt
