// Queues: as much of AMQP 0-9-1 as warren-perf needs. A queue holds no messages: it only maps a
// name to one consumer, which gets every message at once. Prefetch counts and acknowledgements are
// ignored, and every named exchange is a fanout. One thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/wire.h"
#include "tests/bench/floor/client.h"
#include "tests/bench/floor/require.h"

namespace warren::bench {

// A method, and the header and body frames that follow a basic.publish.
struct Command {
  amqp::Method method;
  std::string_view content;
};

inline constexpr std::uint32_t frame_max = 128u << 10;

// Removes the first command from `unread`, unless it is incomplete.
inline std::optional<Command> next_command(std::string_view& unread) {
  static const amqp::FrameParser parser(frame_max);
  std::string_view rest = unread;
  const auto next_payload = [&]() -> std::optional<std::string_view> {
    const auto frame = parser.next(rest);
    require(frame.has_value(), "parse a frame");
    return *frame ? std::optional((*frame)->payload) : std::nullopt;
  };
  const auto payload = next_payload();
  if (!payload) return std::nullopt;
  auto method = amqp::decode_method(*payload);
  require(method.has_value(), "decode a method");
  const char* content = rest.data();
  if (std::holds_alternative<amqp::BasicPublish>(*method)) {
    const auto header = next_payload();
    if (!header) return std::nullopt;
    require(header->size() >= 12, "parse a content header");
    for (std::uint64_t left = amqp::WireReader(header->substr(4)).u64(); left > 0;) {
      const auto body = next_payload();
      if (!body) return std::nullopt;
      left -= body->size();
    }
  }
  unread = rest;
  return Command{*std::move(method), {content, rest.data()}};
}

class Queues {
 public:
  static constexpr ChannelNumber control{0}, data{1};

  // Replies to any method but basic.publish.
  void handle(const std::shared_ptr<Client>& client, const amqp::Method& method) {
    using namespace amqp;
    OutputBuffer& out = client->output;
    if (std::holds_alternative<ConnectionStartOk>(method)) {
      encode(ConnectionTune{1, frame_max, 0}, control, out);
    } else if (std::holds_alternative<ConnectionOpen>(method)) {
      encode(ConnectionOpenOk{}, control, out);
    } else if (std::holds_alternative<ConnectionClose>(method)) {
      encode(ConnectionCloseOk{}, control, out);
    } else if (std::holds_alternative<ChannelOpen>(method)) {
      encode(ChannelOpenOk{}, data, out);
    } else if (std::holds_alternative<BasicQos>(method)) {
      encode(BasicQosOk{}, data, out);
    } else if (std::holds_alternative<ConfirmSelect>(method)) {
      client->wants_confirms = true;
      encode(ConfirmSelectOk{}, data, out);
    } else if (const auto* declare = std::get_if<QueueDeclare>(&method)) {
      encode(QueueDeclareOk{declare->queue}, data, out);
    } else if (const auto* bind = std::get_if<QueueBind>(&method)) {
      bound_.insert(bind->queue);
      encode(QueueBindOk{}, data, out);
    } else if (const auto* consume = std::get_if<BasicConsume>(&method)) {
      consumers_[consume->queue] = client;
      encode(BasicConsumeOk{"floor"}, data, out);
    } else if (const auto* remove = std::get_if<QueueDelete>(&method)) {
      bound_.erase(remove->queue);
      consumers_.erase(remove->queue);
      encode(QueueDeleteOk{}, data, out);
    }
  }

  // `content` is forwarded as it is, because every client uses the same channel and frame size.
  void deliver(const amqp::BasicPublish& publish, const Bytes& content) {
    if (publish.exchange.empty()) return deliver_to(publish.routing_key, publish, content);
    for (const std::string& queue : bound_)
      deliver_to(queue, publish, content);
  }

 private:
  void deliver_to(std::string_view queue, const amqp::BasicPublish& publish, const Bytes& content) {
    const auto found = consumers_.find(queue);
    if (found == consumers_.end()) return;
    Client& consumer = *found->second;
    const amqp::BasicDeliver method{"floor", ++consumer.delivery_tag, false, publish.exchange,
                                    publish.routing_key};
    amqp::encode(method, data, consumer.output);
    consumer.output.append(content);
  }

  std::map<std::string, std::shared_ptr<Client>, std::less<>> consumers_;
  std::set<std::string> bound_;
};

}  // namespace warren::bench
