#include "broker/migration/mqtt/retained_reader.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <random>

#include "broker/migration/addressing.h"
#include "broker/migration/mqtt/mqtt_connection.h"

namespace warren::migration {

namespace {

constexpr std::chrono::seconds retained_reply_timeout{60}, late_retained_wait{5};

class RetainedReader {
 public:
  explicit RetainedReader(const std::function<Outcome<>(const mqtt::Publish&)>& visit)
      : visit_(visit),
        connection_(std::make_shared<MqttConnection>(
            io_.get_executor(), fmt::format("{}-{:08x}", migration_name, std::random_device()()), 0,
            MqttConnection::Handlers{
                .on_publish = std::bind_front(&RetainedReader::on_publish, this),
                .on_other_packet = std::bind_front(&RetainedReader::on_packet, this),
                .on_read = [] {},
                .on_closed = [this](const std::string& reason) { fail(reason); }})) {}
  ~RetainedReader() { connection_->close(); }

  // RabbitMQ sends the retained messages before it answers the ping behind the SUBSCRIBE.
  Outcome<> read(const Uri& broker, std::span<const std::string> topics, bool expects_all) {
    connection_->open(broker);
    await([this] { return connection_->state() == MqttConnection::State::open; });
    mqtt::Subscribe request{.packet_id = 1};
    for (const std::string& topic : topics)
      request.entries.push_back({topic, {.qos = 2}});
    if (problem_.empty()) {
      connection_->send(request);
      connection_->ping();
      connection_->flush();
    }
    await([this] { return has_suback_ && has_pong_; });
    if (expects_all) run_until([&] { return received_ >= topics.size(); }, late_retained_wait);
    if (!problem_.empty()) return fault("port {} of {}: {}", broker.port, broker.host, problem_);
    connection_->begin_close();
    run_until([] { return false; }, late_retained_wait);
    return {};
  }

 private:
  void fail(const std::string& reason) {
    if (problem_.empty()) problem_ = reason;
  }

  // The time counts from the last retained message.
  void run_until(const std::function<bool()>& is_done, std::chrono::seconds silence) {
    last_message_ = std::chrono::steady_clock::now();
    while (problem_.empty() && !is_done() && io_.run_one_until(last_message_ + silence) > 0 &&
           std::chrono::steady_clock::now() < last_message_ + silence) {
    }
  }

  void await(const std::function<bool()>& is_done) {
    run_until(is_done, retained_reply_timeout);
    if (!is_done()) fail(fmt::format("no answer in {} s", retained_reply_timeout.count()));
  }

  bool on_publish(const mqtt::Publish& publish) {
    if (publish.qos > 0)
      connection_->send(
          mqtt::Ack{publish.qos == 1 ? mqtt::PacketType::puback : mqtt::PacketType::pubrec,
                    publish.packet_id});
    if (!publish.retain || !problem_.empty()) return true;
    ++received_;
    if (const Outcome<> visited = visit_(publish); !visited) fail(visited.error());
    last_message_ = std::chrono::steady_clock::now();
    return true;
  }

  void on_packet(const mqtt::Packet& packet) {
    constexpr mqtt::Version version = mqtt::Version::v5;
    has_pong_ |= packet.type == mqtt::PacketType::pingresp;
    if (packet.type == mqtt::PacketType::pubrel) {
      if (const auto release = mqtt::decode_ack(packet, version))
        connection_->send(mqtt::Ack{mqtt::PacketType::pubcomp, release->packet_id});
    } else if (packet.type == mqtt::PacketType::suback) {
      has_suback_ = true;
      const auto ack = mqtt::decode_subscription_ack(packet, version);
      if (!ack || std::ranges::any_of(ack->reasons, mqtt::is_failure))
        fail("a subscription was refused: check the user's topic permissions");
    }
  }

  const std::function<Outcome<>(const mqtt::Publish&)>& visit_;
  boost::asio::io_context io_{1};
  const std::shared_ptr<MqttConnection> connection_;
  std::chrono::steady_clock::time_point last_message_;
  std::size_t received_ = 0;
  bool has_suback_ = false, has_pong_ = false;
  std::string problem_;
};

}  // namespace

Outcome<> read_retained(const Uri& broker, std::span<const std::string> topics, bool expects_all,
                        const std::function<Outcome<>(const mqtt::Publish&)>& visit) {
  return RetainedReader(visit).read(broker, topics, expects_all);
}

}  // namespace warren::migration
