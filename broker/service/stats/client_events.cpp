#include "broker/service/stats/client_events.h"

#include <fmt/format.h>

#include <utility>

#include "broker/service/client_description.h"
#include "broker/service/stats/event_log.h"

namespace warren::service {

namespace {

bool is_watched(const Client& client) {
  return client.context().events().is_read() && client.login().is_connection();
}

void tell(const Client& client, Event event) {
  client.context().events().add(std::move(event), client.context().reactor().wall_ms());
}

void tell_with_login(const Client& client, Event event) {
  const Login& login = client.login();
  event.fields.insert(event.fields.end(), {{"vhost", login.vhost()},
                                           {"user", login.user().name},
                                           {"user_who_performed_action", login.user().name}});
  tell(client, std::move(event));
}

std::string name_of(const Client& client, ChannelNumber channel) {
  return fmt::format("{} ({})", client.name(), channel.value);
}

void add_transport(Event& event, const inspect::Connection& row) {
  event.fields.insert(event.fields.end(), {{"protocol", row.protocol},
                                           {"auth_mechanism", row.auth_mechanism},
                                           {"host", row.host},
                                           {"peer_host", row.peer_host},
                                           {"peer_port", std::uint64_t{row.peer_port}},
                                           {"ssl", row.ssl}});
}

// The fields are empty for a connection without TLS or without a client certificate.
void add_tls(Event& event, const ClientDescription& description) {
  const tls::SessionInfo session = description.tls ? *description.tls : tls::SessionInfo();
  const tls::PeerCertificate peer = session.peer.value_or(tls::PeerCertificate());
  event.fields.insert(event.fields.end(), {{"ssl_protocol", session.protocol},
                                           {"ssl_key_exchange", session.key_exchange},
                                           {"ssl_cipher", session.cipher},
                                           {"ssl_hash", session.hash},
                                           {"peer_cert_subject", peer.subject},
                                           {"peer_cert_issuer", peer.issuer},
                                           {"peer_cert_validity", peer.validity}});
}

}  // namespace

void tell_login(const Client& client, std::string_view user,
                const Result<auth::Identity>& outcome) {
  if (!client.context().events().is_read()) return;
  Event event{outcome ? "user.authentication.success" : "user.authentication.failure",
              {{"name", outcome ? outcome->name : std::string(user)},
               {"connection_name", client.name()},
               {"connection_type", "network"}}};
  const ClientDescription description = client.describe({});
  add_transport(event, description.row);
  if (description.tls) add_tls(event, description);
  if (!outcome) event.fields.emplace_back("error", outcome.error().text);
  tell(client, std::move(event));
}

void tell_connection(const Client& client, Lifecycle change) {
  if (!is_watched(client)) return;
  const ClientDescription description = client.describe({});
  const inspect::Connection& row = description.row;
  Event event{change == Lifecycle::created ? "connection.created" : "connection.closed",
              {{"name", row.name},
               {"pid", row.name},
               {"type", "network"},
               {"port", std::uint64_t{row.port}},
               {"channel_max", row.channel_max},
               {"frame_max", row.frame_max},
               {"timeout", row.timeout_s},
               {"connected_at", row.connected_at_ms},
               {"client_properties", description.properties}}};
  add_transport(event, row);
  add_tls(event, description);
  if (const auto name = description.properties.as_string("connection_name"))
    event.fields.emplace_back("user_provided_name", std::string(*name));
  tell_with_login(client, std::move(event));
}

void tell_channel(const Client& client, ChannelNumber channel, Lifecycle change,
                  std::uint64_t consumers) {
  if (!is_watched(client)) return;
  tell_with_login(client, {change == Lifecycle::created ? "channel.created" : "channel.closed",
                           {{"name", name_of(client, channel)},
                            {"pid", name_of(client, channel)},
                            {"connection", client.name()},
                            {"consumer_count", consumers},
                            {"number", std::uint64_t{channel.value}}}});
}

void tell_consumer(const Client& client, ChannelNumber channel, const Consumer& consumer,
                   Lifecycle change) {
  if (!is_watched(client)) return;
  tell_with_login(client, {change == Lifecycle::created ? "consumer.created" : "consumer.deleted",
                           {{"consumer_tag", consumer.tag},
                            {"queue", consumer.queue_name},
                            {"channel", name_of(client, channel)},
                            {"arguments", consumer.arguments},
                            {"exclusive", consumer.exclusive},
                            {"ack_required", !consumer.no_ack},
                            {"prefetch_count", std::uint64_t{consumer.prefetch}}}});
}

}  // namespace warren::service
