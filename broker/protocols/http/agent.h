// Agent: acts for the user of one request as a client of the service, and lets a coroutine await
// its calls. So the service says what the user may do, and in which words it refuses. Owned by the
// request's coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include "broker/amqp_codec/properties.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/request.h"
#include "broker/service/conversation.h"

namespace warren::http {

class Agent final : private service::ClientSink,
                    private service::ConversationSink,
                    private service::PublishSink,
                    private service::DeliverySink {
 public:
  template <typename T>
  using Awaitable = boost::asio::awaitable<T>;

  // In the vhost that the request names. 404, 401, or 503 while the node serves no clients.
  static std::expected<std::unique_ptr<Agent>, Response> open(Definitions& definitions,
                                                              const Request& request);
  ~Agent() override;

  // Errors of all that follows: the service's, or 541 when it says nothing in time or publishers
  // wait. Only close() can follow an error.

  // One call of the Definer.
  using Change = std::function<Result<void>(service::Definer&, const service::Settings&)>;
  Awaitable<Result<void>> define(Change change);
  // Confirmed. False: it reached no queue.
  Awaitable<Result<bool>> publish(std::string exchange, std::string routing_key,
                                  amqp::BasicProperties properties, std::string body);
  struct Got {
    queue::Delivery message;  // not settled, and with all of its body
    std::uint64_t left = 0;   // ready behind it
  };
  Awaitable<Result<std::optional<Got>>> get(std::string queue);
  // All messages that were got.
  void settle(queue::SettleKind kind);
  // The settles are committed then.
  Awaitable<void> close();

 private:
  // Of the message that was got last.
  struct Octets {
    std::shared_ptr<const void> names;
    std::string properties, body;
  };

  Agent(const std::shared_ptr<service::Broker>& broker, std::uint64_t key);
  Awaitable<Result<void>> await(Result<void> begun, std::function<bool()> is_over);
  Awaitable<Result<void>> upload(service::Message message);
  void release(std::function<void()> done);

  void on_ended(const Error& why) override;
  void on_tick(BootTime) override {}
  void on_turn_end() override { news_.cancel(); }
  bool wants_parts() const override { return true; }
  void on_body(ChannelNumber, const Bytes& octets, bool) override {
    octets_->body += octets.view();
  }
  void on_refused(const Error& error, Cause) override { on_ended(error); }
  void on_ready() override { news_.cancel(); }
  void on_published(service::PublishTag, bool accepted) override { accepted_ = accepted; }
  void on_returned(const queue::Content&, std::span<const Bytes>) override { returned_ = true; }
  bool has_room() const override { return true; }
  void deliver(const service::Handout& handout) override;
  std::uint64_t written_octets() const override { return 0; }
  bool hears_cancels() const override { return false; }
  void on_cancelled(const std::string&) override {}

  service::Client client_;
  std::optional<service::Conversation> conversation_;
  boost::asio::steady_timer news_;  // is cancelled by news, and expires when the time is over
  std::optional<Error> error_;
  service::PublishTag last_tag_ = 0;
  std::optional<bool> accepted_;
  bool returned_ = false, closed_ = false;
  std::optional<Got> got_;
  std::shared_ptr<Octets> octets_;
  service::Lifeline life_;
};

// The Then of a Change: the agent notices by itself that the call is over.
inline constexpr auto unheard = [](const auto&...) {};

// The answer to a request that the service refused; refusal() is for the rest.
Response client_refusal(const Error& error);

// One change as the request's user: `done`, or how it was refused.
boost::asio::awaitable<Response> act(Definitions& definitions, Request request,
                                     Agent::Change change, Response done);

}  // namespace warren::http
