// ModelBroker: a small AMQP 0-9-1 broker on loopback, with many connections and channels. It shares
// the test's io_context and thread with its clients. A message is published to the queue that its
// routing key names.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/amqp_client/handshake.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/wire.h"

namespace warren::shovel {

class ModelBroker {
 public:
  struct Queue {
    std::deque<std::string> ready;
    std::vector<std::string> acknowledged;
    std::vector<std::uint16_t> prefetches;  // of each consumer so far
    std::string consumer_tag;               // empty without a consumer
    bool withholds_confirms = false;
    std::uint32_t other_consumers = 0;  // the number that a declare reports
  };

  explicit ModelBroker(boost::asio::io_context& io)
      : acceptor_(io, {boost::asio::ip::address_v4::loopback(), 0}) {
    accept();
  }

  amqp_client::Uri uri() const {
    return {"127.0.0.1", acceptor_.local_endpoint().port(), {"u", "p"}};
  }
  // Delivers and confirms what a change of `queues` has made possible.
  void go_on() {
    for (Peer& peer : peers_) {
      for (auto& [number, channel] : peer.channels)
        serve(peer, number, channel);
      write(peer);
    }
  }
  std::size_t connections() const {
    return static_cast<std::size_t>(std::ranges::count(peers_, true, &Peer::is_open));
  }
  std::size_t connections_ever() const { return peers_.size(); }
  std::size_t channels() const {
    std::size_t count = 0;
    for (const Peer& peer : peers_)
      count += peer.channels.size();
    return count;
  }

  // Consuming from a missing queue is a channel error, and from "fatal" a connection error.
  std::map<std::string, Queue> queues;
  std::map<std::string, amqp::FieldTable> exchanges;  // their arguments
  std::uint16_t channel_max = 0;
  int violations = 0;  // frames on a channel that is not open

 private:
  struct ChannelState {
    std::string consumed, target, body;
    std::uint16_t prefetch = 0;
    std::uint64_t delivered = 0, published = 0, confirmed = 0, body_size = 0;
    std::map<std::uint64_t, std::string> unacknowledged;
    bool is_consuming = false, is_closing = false;
  };
  struct Peer {
    explicit Peer(boost::asio::ip::tcp::socket accepted) : socket(std::move(accepted)) {}
    boost::asio::ip::tcp::socket socket;
    std::array<char, 65536> buffer{};
    std::string input, sending;
    amqp::OutputBuffer output;
    amqp::FrameWriter writer{output, 131072};
    std::map<ChannelNumber, ChannelState> channels;
    bool is_open = true, has_greeted = false;
  };

  void accept() {
    acceptor_.async_accept([this](boost::system::error_code error, auto socket) {
      if (error) return;
      socket.set_option(boost::asio::ip::tcp::no_delay(true));
      read(peers_.emplace_back(std::move(socket)));
      accept();
    });
  }

  void read(Peer& peer) {
    peer.socket.async_read_some(boost::asio::buffer(peer.buffer),
                                [this, &peer](boost::system::error_code error, std::size_t count) {
                                  if (error) {
                                    peer.is_open = false;
                                    return close_channels(peer);
                                  }
                                  peer.input.append(peer.buffer.data(), count);
                                  parse(peer);
                                  go_on();
                                  read(peer);
                                });
  }

  void write(Peer& peer) {
    if (!peer.sending.empty() || peer.output.empty()) return;
    peer.sending = peer.output.to_string();
    peer.output.consume(peer.sending.size());
    boost::asio::async_write(peer.socket, boost::asio::buffer(peer.sending),
                             [this, &peer](boost::system::error_code, std::size_t) {
                               peer.sending.clear();
                               write(peer);
                             });
  }

  void parse(Peer& peer) {
    std::string_view unread = peer.input;
    if (!std::exchange(peer.has_greeted, true)) {
      unread.remove_prefix(amqp::protocol_header.size());
      peer.writer.method(amqp_client::control_channel, amqp::ConnectionStart{});
    }
    while (const auto frame = amqp::FrameParser(16u << 20).next(unread).value()) {
      if (frame->type == amqp::FrameType::method)
        on_method(peer, frame->channel, amqp::decode_method(frame->payload).value());
      else if (frame->type != amqp::FrameType::heartbeat)
        on_content(peer.channels.at(frame->channel), *frame);
    }
    peer.input.erase(0, peer.input.size() - unread.size());
  }

  void on_content(ChannelState& channel, const amqp::Frame& frame) {
    if (frame.type == amqp::FrameType::header)
      channel.body_size = amqp::WireReader(frame.payload.substr(4)).u64();
    else
      channel.body += frame.payload;
    if (channel.body.size() < channel.body_size) return;
    queues[channel.target].ready.push_back(std::exchange(channel.body, {}));
    ++channel.published;
  }

  void on_method(Peer& peer, ChannelNumber number, const amqp::Method& method) {
    const auto answer = [&](const auto& reply) { peer.writer.method(number, reply); };
    if (std::holds_alternative<amqp::ConnectionStartOk>(method))
      return answer(amqp::ConnectionTune{channel_max, 131072, 0});
    if (std::holds_alternative<amqp::ConnectionOpen>(method))
      return answer(amqp::ConnectionOpenOk{});
    if (std::holds_alternative<amqp::ConnectionClose>(method))
      return answer(amqp::ConnectionCloseOk{});
    if (number == amqp_client::control_channel) return;
    if (std::holds_alternative<amqp::ChannelOpen>(method)) {
      const bool is_new = peer.channels.try_emplace(number).second;
      violations += is_new && (channel_max == 0 || number.value <= channel_max) ? 0 : 1;
      return answer(amqp::ChannelOpenOk{});
    }
    const auto found = peer.channels.find(number);
    if (found == peer.channels.end()) return void(++violations);
    const bool closes = std::holds_alternative<amqp::ChannelClose>(method);
    if (closes) answer(amqp::ChannelCloseOk{});
    if (found->second.is_closing ? std::holds_alternative<amqp::ChannelCloseOk>(method) : closes) {
      requeue(found->second);
      peer.channels.erase(found);
    } else if (!found->second.is_closing) {
      on_channel_method(peer, number, method);
    }
  }

  void on_channel_method(Peer& peer, ChannelNumber number, const amqp::Method& method) {
    const auto answer = [&](const auto& reply) { peer.writer.method(number, reply); };
    ChannelState& channel = peer.channels.at(number);
    if (std::holds_alternative<amqp::ConfirmSelect>(method)) {
      answer(amqp::ConfirmSelectOk{});
    } else if (const auto* qos = std::get_if<amqp::BasicQos>(&method)) {
      channel.prefetch = qos->prefetch_count;
      answer(amqp::BasicQosOk{});
    } else if (const auto* declare = std::get_if<amqp::QueueDeclare>(&method)) {
      const Queue& queue = queues[declare->queue];
      answer(amqp::QueueDeclareOk{declare->queue, static_cast<std::uint32_t>(queue.ready.size()),
                                  queue.other_consumers});
    } else if (const auto* deletion = std::get_if<amqp::QueueDelete>(&method)) {
      queues.erase(deletion->queue);
      answer(amqp::QueueDeleteOk{});
    } else if (const auto* exchange = std::get_if<amqp::ExchangeDeclare>(&method)) {
      declare_exchange(peer, number, *exchange);
    } else if (const auto* removal = std::get_if<amqp::ExchangeDelete>(&method)) {
      exchanges.erase(removal->exchange);
      answer(amqp::ExchangeDeleteOk{});
    } else if (const auto* consume = std::get_if<amqp::BasicConsume>(&method)) {
      subscribe(peer, number, *consume);
    } else if (const auto* cancel = std::get_if<amqp::BasicCancel>(&method)) {
      channel.is_consuming = false;
      queues[channel.consumed].consumer_tag.clear();
      answer(amqp::BasicCancelOk{cancel->consumer_tag});
    } else if (const auto* publish = std::get_if<amqp::BasicPublish>(&method)) {
      channel.target = publish->routing_key;
    } else if (const auto* ack = std::get_if<amqp::BasicAck>(&method)) {
      auto& held = channel.unacknowledged;
      violations += held.contains(ack->delivery_tag) ? 0 : 1;
      auto at = ack->multiple ? held.begin() : held.find(ack->delivery_tag);
      for (; at != held.end() && at->first <= ack->delivery_tag; at = held.erase(at))
        queues[channel.consumed].acknowledged.push_back(at->second);
    }
  }

  void declare_exchange(Peer& peer, ChannelNumber number, const amqp::ExchangeDeclare& declare) {
    if (!declare.passive) exchanges.try_emplace(declare.exchange, declare.arguments);
    const auto found = exchanges.find(declare.exchange);
    if (found != exchanges.end() && (declare.passive || found->second == declare.arguments))
      return peer.writer.method(number, amqp::ExchangeDeclareOk{});
    peer.channels.at(number).is_closing = true;
    peer.writer.method(number, found == exchanges.end()
                                   ? amqp::ChannelClose{404, "NOT_FOUND"}
                                   : amqp::ChannelClose{406, "inequivalent arg"});
  }

  void subscribe(Peer& peer, ChannelNumber number, const amqp::BasicConsume& consume) {
    ChannelState& channel = peer.channels.at(number);
    if (consume.queue == "fatal")
      return peer.writer.method(amqp_client::control_channel,
                                amqp::ConnectionClose{541, "INTERNAL_ERROR", 60, 20});
    if (!queues.contains(consume.queue)) {
      channel.is_closing = true;
      return peer.writer.method(number, amqp::ChannelClose{404, "NOT_FOUND"});
    }
    channel.consumed = consume.queue;
    channel.is_consuming = true;
    Queue& queue = queues[consume.queue];
    queue.prefetches.push_back(channel.prefetch);
    queue.consumer_tag = consume.consumer_tag.empty() ? "generated" : consume.consumer_tag;
    peer.writer.method(number, amqp::BasicConsumeOk{queue.consumer_tag});
  }

  void serve(Peer& peer, ChannelNumber number, ChannelState& channel) {
    if (channel.confirmed < channel.published && !queues[channel.target].withholds_confirms)
      peer.writer.method(number, amqp::BasicAck{channel.confirmed = channel.published, true});
    if (!channel.is_consuming) return;
    Queue& queue = queues[channel.consumed];
    for (; !queue.ready.empty() && channel.unacknowledged.size() < channel.prefetch;
         queue.ready.pop_front()) {
      peer.writer.method(
          number, amqp::BasicDeliver{queue.consumer_tag, ++channel.delivered, false, "", "key"});
      peer.writer.content(number, amqp::encode_properties({}), Bytes::copy_of(queue.ready.front()));
      channel.unacknowledged[channel.delivered] = queue.ready.front();
    }
  }

  void requeue(const ChannelState& channel) {
    if (channel.is_consuming) queues[channel.consumed].consumer_tag.clear();
    for (auto at = channel.unacknowledged.rbegin(); at != channel.unacknowledged.rend(); ++at)
      queues[channel.consumed].ready.push_front(at->second);
  }

  void close_channels(Peer& peer) {
    for (const auto& [number, channel] : std::exchange(peer.channels, {}))
      requeue(channel);
  }

  boost::asio::ip::tcp::acceptor acceptor_;
  std::list<Peer> peers_;
};

}  // namespace warren::shovel
