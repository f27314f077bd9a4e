#include "broker/migration/mqtt/mqtt_connection.h"

#include <fmt/format.h>

#include <utility>

#include "broker/protocols/mqtt/codec/encode.h"

namespace warren::migration {

MqttConnection::MqttConnection(const boost::asio::any_io_executor& executor, std::string client_id,
                               std::uint32_t session_expiry_s, Handlers handlers)
    : BasicConnection(executor, {}),
      client_id_(std::move(client_id)),
      session_expiry_s_(session_expiry_s),
      handlers_(std::move(handlers)) {}

void MqttConnection::send(const mqtt::Ack& ack) {
  mqtt::encode(output(), mqtt::Version::v5, ack);
}

void MqttConnection::send(const mqtt::Subscribe& subscribe) {
  mqtt::encode(output(), mqtt::Version::v5, subscribe);
}

void MqttConnection::ping() {
  output().append(std::string_view("\xc0\x00", 2));
}

void MqttConnection::write_greeting(const amqp_client::Uri& uri) {
  const std::string user = fmt::format("{}:{}", uri.vhost.value_or("/"), uri.account.user);
  mqtt::encode(output(), mqtt::Connect{.clean_start = session_expiry_s_ == 0,
                                       .client_id = client_id_,
                                       .user_name = user,
                                       .password = uri.account.password,
                                       .session_expiry_s = session_expiry_s_});
}

void MqttConnection::write_close() {
  mqtt::encode(output(), mqtt::Version::v5, mqtt::Disconnect{});
}

void MqttConnection::parse(std::string_view& unread) {
  while (!is_paused()) {
    const auto packet = mqtt::peek_packet(unread, mqtt::largest_packet_bytes);
    if (!packet) return fail(fmt::format("the server does not use MQTT: {}", packet.error().text));
    if (!*packet || !(*packet)->is_complete()) return;
    handle(**packet);
    if (!is_paused()) unread.remove_prefix((*packet)->size());
  }
}

void MqttConnection::handle(const mqtt::Packet& packet) {
  constexpr mqtt::Version version = mqtt::Version::v5;
  if (packet.type == mqtt::PacketType::publish) {
    const auto publish = mqtt::decode_publish(packet, version, mqtt::SentBy::server);
    if (!publish) return fail(fmt::format("a message cannot be read: {}", publish.error().text));
    if (!handlers_.on_publish(*publish)) pause();
  } else if (packet.type == mqtt::PacketType::connack) {
    const auto ack = mqtt::decode_connack(packet, version);
    if (!ack) return fail("the broker does not accept MQTT 5");
    if (mqtt::is_failure(ack->reason))
      return fail(fmt::format("the broker refused the login with reason code {:#04x}",
                              std::to_underlying(ack->reason)));
    set_open();
  } else if (packet.type == mqtt::PacketType::disconnect) {
    const auto reason =
        mqtt::decode_disconnect(packet, version).value_or(mqtt::Disconnect()).reason;
    fail(fmt::format("the broker disconnected with reason code {:#04x}",
                     std::to_underlying(reason)));
  } else {
    handlers_.on_other_packet(packet);
  }
}

}  // namespace warren::migration
