// Link: a client's AMQP connection with one channel. It gathers what arrives in an inbox and rings
// its owner's bell; it never blocks its thread. Used once: after a fault the owner makes another.
// Its handlers keep it alive until close(). One thread.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/amqp_codec/content.h"
#include "broker/amqp_codec/frame.h"
#include "broker/shovel/bell.h"
#include "broker/shovel/message.h"
#include "broker/shovel/uri.h"

namespace warren::shovel {

struct Confirm {
  std::uint64_t sequence = 0;
  bool multiple = false, taken = false;
};

// What has arrived and was not looked at. The owner takes from it.
struct Inbox {
  std::deque<Message> messages;  // by Link::take()
  std::size_t octets = 0;        // of their bodies
  std::vector<Confirm> confirms;
  std::deque<amqp::Method> replies;
  bool blocked = false;    // the broker has an alarm
  std::string fault;       // why the channel or the connection is over; empty: it is not
  std::uint16_t code = 0;  // of the channel's end; 0 when the connection is over
};

class Link : public std::enable_shared_from_this<Link> {
 public:
  explicit Link(std::shared_ptr<Bell> bell);

  // Connects, logs in as a client of that name, and opens the channel. REQUIRES: a host.
  asio::awaitable<Outcome<>> open(Uri uri, std::string name);
  // A new channel in place of the old one, whose broker has then read all that was sent on it and
  // has taken back what was not acknowledged.
  asio::awaitable<Outcome<>> renew();
  // Says goodbye first.
  asio::awaitable<void> leave();
  void close(const std::string& reason);

  // Sends a method of the channel and waits for its reply, a minute at most.
  template <typename Reply>
  asio::awaitable<Outcome<Reply>> call(amqp::Method request);
  // Both write at the next flush(). publish() returns the number that its confirm will have.
  void send(const amqp::Method& method) { amqp::encode(method, channel, output_); }
  std::uint64_t publish(const Message& message, bool mandatory);
  void flush();

  Inbox& inbox() { return inbox_; }
  // REQUIRES: the inbox has a message.
  Message take();
  bool is_connected() const { return inbox_.fault.empty() || inbox_.code != 0; }

 private:
  static constexpr ChannelNumber channel{1};

  // What is read and not yet a message.
  struct Input {
    std::vector<char> buffer;
    std::size_t filled = 0;
    bool paused = false;    // the inbox is full
    int silent_beats = 0;   // since the last octet
    std::uint64_t tag = 0;  // of the content under way, as the next
    bool redelivered = false;
    amqp::ContentAssembler content{amqp::body_size_limit};
  };

  asio::awaitable<Outcome<amqp::Method>> reply(std::uint32_t wanted);
  asio::awaitable<Outcome<>> log_in(Uri uri, std::string name);
  void connect(const Uri& uri);
  void read();
  void on_frame(const amqp::Frame& frame);
  void on_method(amqp::Method method);
  void begin_content(const auto& delivery);
  void beat();

  std::shared_ptr<Bell> bell_;
  asio::ip::tcp::socket socket_;
  asio::steady_timer heartbeat_;
  amqp::OutputBuffer output_;
  amqp::FrameWriter writer_;
  Input input_;
  Inbox inbox_;
  std::uint64_t published_ = 0;
  bool writing_ = false;
  bool has_channel_ = false;
};

template <typename Reply>
asio::awaitable<Outcome<Reply>> Link::call(amqp::Method request) {
  if (inbox_.fault.empty()) send(request);
  Outcome<amqp::Method> answer = co_await reply(Reply::info.key());
  if (!answer) co_return std::unexpected(answer.error());
  co_return std::get<Reply>(*std::move(answer));
}

}  // namespace warren::shovel
