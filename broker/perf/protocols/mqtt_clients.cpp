#include "broker/perf/protocols/mqtt_clients.h"

#include <fmt/format.h>

#include <string>
#include <utility>

#include "broker/perf/protocols/callback_client.h"
#include "broker/protocols/mqtt/codec/decode.h"
#include "broker/protocols/mqtt/codec/encode.h"

namespace warren::perf {

namespace {

constexpr mqtt::Version mqtt5 = mqtt::Version::v5;
constexpr std::uint32_t persistent_session_s = 3600;

std::string consumer_client_id(const Options& options, std::uint32_t index) {
  return fmt::format("{}-consumer-{}", options.queue, index);
}

// Logs in and decodes packets. A derived class handles those of its role.
class MqttClient : public CallbackClient {
 public:
  using CallbackClient::CallbackClient;

  std::string log_in(const Uri& uri, mqtt::Connect connect,
                     std::function<void()> on_progress = {}) {
    const std::string vhost = uri.vhost.value_or("/");
    const std::string user = vhost == "/" ? uri.account.user : vhost + ":" + uri.account.user;
    connect.user_name = user;
    connect.password = uri.account.password;
    mqtt::encode(connection_->output(), connect);
    return open_connection(uri, std::move(on_progress));
  }

 protected:
  void send_ack(mqtt::PacketType type, mqtt::PacketId id) {
    mqtt::encode(connection_->output(), mqtt5, mqtt::Ack{type, id});
  }

 private:
  virtual void on_connected(const mqtt::Connack&) { connection_->set_open(); }
  virtual void on_publish(const mqtt::Publish&) {}
  virtual void on_ack(const mqtt::Ack&) {}

  std::size_t read(std::string_view unread) override {
    const auto packet = mqtt::peek_packet(unread, mqtt::largest_packet_bytes);
    if (!check(packet) || !*packet || !(*packet)->is_complete()) return 0;
    handle(**packet);
    return (*packet)->size();
  }

  void handle(const mqtt::Packet& packet) {
    using Type = mqtt::PacketType;
    if (packet.type == Type::publish) {
      const auto publish = mqtt::decode_publish(packet, mqtt5, mqtt::SentBy::server);
      if (check(publish)) on_publish(*publish);
    } else if (packet.type >= Type::puback && packet.type <= Type::pubcomp) {
      if (const auto ack = mqtt::decode_ack(packet, mqtt5); check(ack)) on_ack(*ack);
    } else if (packet.type == Type::connack) {
      if (const auto ack = mqtt::decode_connack(packet, mqtt5); check(ack)) on_connack(*ack);
    } else if (packet.type == Type::suback) {
      const auto ack = mqtt::decode_subscription_ack(packet, mqtt5);
      if (!check(ack)) return;
      if (mqtt::is_failure(ack->reasons[0])) return fail("SUBACK", ack->reasons[0], {});
      connection_->set_open();
    } else if (packet.type == Type::disconnect) {
      const auto disconnect = mqtt::decode_disconnect(packet, mqtt5);
      if (check(disconnect)) fail("DISCONNECT", disconnect->reason, disconnect->reason_string);
    }
  }

  void on_connack(const mqtt::Connack& ack) {
    if (mqtt::is_failure(ack.reason)) return fail("CONNACK", ack.reason, ack.reason_string);
    constexpr std::string_view pingreq("\xc0\x00", 2);
    if (const std::uint16_t seconds = ack.server_keep_alive_s.value_or(0); seconds > 0)
      connection_->send_heartbeats(std::string(pingreq), std::chrono::seconds(seconds));
    on_connected(ack);
  }

  template <typename T>
  bool check(const mqtt::Decoded<T>& decoded) {
    if (!decoded) connection_->fail(std::string(decoded.error().text));
    return decoded.has_value();
  }

  void fail(std::string_view packet, mqtt::ReasonCode code, std::string_view text) {
    connection_->fail(fmt::format("{} with reason code {:#04x}{}{}", packet,
                                  std::to_underlying(code), text.empty() ? "" : ": ", text));
  }
};

class MqttProducer final : public Producer, MqttClient {
 public:
  MqttProducer(boost::asio::io_context& io, const Options& options, Tally& tally, Schedule schedule,
               std::uint64_t limit)
      : Producer(io, options, tally, schedule, limit),
        MqttClient(io, tally),
        topics_(tally.topics) {}

  std::string open(const Uri& uri, const std::string& queue) override {
    topic_ = queue;
    window_ = &topics_[queue];
    if (options().in_flight > 0) window_->resume_producers.emplace_back([this] { pump(); });
    return log_in(uri, {.clean_start = true}, [this] { pump(); });
  }

 private:
  // Packet ids count from 1 to this, and then start again.
  static constexpr std::uint64_t id_count = UINT16_MAX;

  amqp_client::BasicConnection& connection() const override { return *connection_; }
  bool has_credit() const override {
    const std::uint32_t limit = options().in_flight;
    return send_quota_ > 0 && (limit == 0 || window_->in_flight < limit);
  }

  void write(const Bytes& body) override {
    const mqtt::Publish publish{
        .topic = topic_,
        .qos = options().qos(),
        .packet_id = static_cast<mqtt::PacketId>(written_++ % id_count + 1)};
    mqtt::encode_publish_head(connection_->output(), mqtt5, publish, body.size());
    connection_->output().append(body);
    if (publish.qos > 0) --send_quota_;
    ++window_->in_flight;
  }

  void on_connected(const mqtt::Connack& ack) override {
    send_quota_ = ack.receive_maximum;
    connection_->set_open();
  }

  void on_ack(const mqtt::Ack& ack) override {
    const bool accepted = !mqtt::is_failure(ack.reason);
    if (ack.type == mqtt::PacketType::pubrec && accepted)
      return send_ack(mqtt::PacketType::pubrel, ack.packet_id);
    ++send_quota_;
    const std::uint64_t number = written_ - (written_ - ack.packet_id) % id_count;
    on_confirm(number, number, accepted);
  }

  std::map<std::string, TopicWindow>& topics_;
  std::string topic_;
  TopicWindow* window_ = nullptr;
  std::uint64_t written_ = 0;
  std::uint32_t send_quota_ = 0;
};

class MqttConsumer final : public Consumer, MqttClient {
 public:
  MqttConsumer(boost::asio::io_context& io, const Options& options, Tally& tally,
               std::uint32_t index)
      : Consumer(options, tally),
        MqttClient(io, tally),
        client_id_(consumer_client_id(options, index)) {}

  std::string open(const Uri& uri, const std::string& queue) override {
    // Consumers of one topic divide its messages, as those of one queue do.
    filter_ = options_.consumers > options_.queues ? "$share/warren-perf/" + queue : queue;
    mqtt::Connect connect{.clean_start = !options_.durable,
                          .client_id = client_id_,
                          .session_expiry_s = options_.durable ? persistent_session_s : 0};
    if (options_.prefetch > 0) connect.receive_maximum = options_.prefetch;
    window_ = &tally_.topics[queue];
    return log_in(uri, connect, [this] {
      for (const auto& resume : window_->resume_producers)
        resume();
    });
  }
  void start() override {}
  void close() override { connection_->close(); }

 private:
  // MQTT has no cumulative acknowledgement, so on_publish() answers each message.
  void acknowledge() override {}

  void on_connected(const mqtt::Connack&) override {
    mqtt::SubscriptionOptions wanted;
    if (!options_.auto_ack) wanted.qos = options_.exactly_once ? 2 : 1;
    mqtt::encode(connection_->output(), mqtt5,
                 mqtt::Subscribe{.packet_id = 1, .entries = {{filter_, wanted}}});
  }

  void on_publish(const mqtt::Publish& publish) override {
    if (publish.duplicate) ++tally_.redelivered;
    if (window_->in_flight > 0) --window_->in_flight;
    on_body_start(publish.payload);
    on_whole_message();
    if (publish.qos == 1) send_ack(mqtt::PacketType::puback, publish.packet_id);
    if (publish.qos == 2) send_ack(mqtt::PacketType::pubrec, publish.packet_id);
  }

  void on_ack(const mqtt::Ack& ack) override {
    if (ack.type == mqtt::PacketType::pubrel) send_ack(mqtt::PacketType::pubcomp, ack.packet_id);
  }

  const std::string client_id_;
  std::string filter_;
  TopicWindow* window_ = nullptr;
};

}  // namespace

std::unique_ptr<Producer> make_mqtt_producer(boost::asio::io_context& io, const Options& options,
                                             Tally& tally, Schedule schedule, std::uint64_t limit) {
  return std::make_unique<MqttProducer>(io, options, tally, schedule, limit);
}

std::unique_ptr<Consumer> make_mqtt_consumer(boost::asio::io_context& io, const Options& options,
                                             Tally& tally, std::uint32_t index) {
  return std::make_unique<MqttConsumer>(io, options, tally, index);
}

void delete_mqtt_sessions(boost::asio::io_context& io, const Options& options) {
  Tally tally;
  for (std::uint32_t i = 0; options.durable && i < options.consumers && tally.failure.empty(); ++i)
    MqttClient(io, tally).log_in(
        options.client_uri(0), {.clean_start = true, .client_id = consumer_client_id(options, i)});
}

}  // namespace warren::perf
