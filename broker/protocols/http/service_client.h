// ServiceClient: a client of the service on behalf of one request's user, with awaitable calls. The
// service therefore checks permissions and words errors as it does for AMQP. Owned by the request's
// coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "broker/amqp_codec/properties.h"
#include "broker/base/result.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/service/channel.h"

namespace warren::http {

class ServiceClient final : private service::ClientSink,
                            private service::ChannelSink,
                            private service::PublishSink,
                            private service::DeliverySink {
 public:
  template <typename T>
  using Awaitable = boost::asio::awaitable<T>;

  // Logs in to the request's vhost. Errors: 404, 401, or 503 while the node serves no clients.
  static std::expected<std::unique_ptr<ServiceClient>, Response> open(Context& context,
                                                                      const Request& request);
  ~ServiceClient() override;

  // The calls below fail with the service's error, or with 541 on a timeout or while publishers are
  // blocked. After an error only close() may be called.

  // Makes one call to the Topology.
  using Change = std::function<Result<void>(service::Topology&, const service::Settings&)>;
  Awaitable<Result<void>> define(Change change);
  // Waits for the confirm. Returns false if the message was not routed to any queue.
  Awaitable<Result<bool>> publish(std::string exchange, std::string routing_key,
                                  amqp::BasicProperties properties, std::string body);
  struct Fetched {
    queue::Delivery message;       // unsettled; its body may be truncated
    std::uint64_t body_bytes = 0;  // the size of the whole body
    std::uint64_t left = 0;        // ready messages remaining in the queue
  };
  // `keep` is called with the body's size before the body arrives, and returns how many bytes to
  // keep. Null keeps all.
  using Keep = std::function<std::size_t(std::uint64_t body_bytes)>;
  Awaitable<Result<std::optional<Fetched>>> get(std::string queue, Keep keep = nullptr);
  // Settles all messages fetched so far.
  void settle(queue::SettleKind kind);
  // Succeeds once the settlements are committed.
  Awaitable<Result<void>> close();

 private:
  // The storage of the most recently fetched message.
  struct Buffers {
    std::shared_ptr<const void> names;
    std::string properties, body;
    std::size_t kept_bytes = 0;  // the maximum size of `body`
  };

  ServiceClient(const std::shared_ptr<service::ReactorContext>& service, std::uint64_t key);
  Awaitable<Result<void>> await(Result<void> begun, std::function<bool()> is_over);
  Awaitable<Result<void>> upload(service::Message message);
  void release(std::function<void()> done);

  void on_ended(const Error& why) override;
  void on_tick(BootTime) override {}
  void on_turn_end() override { wakeup_.cancel(); }
  bool wants_parts() const override { return true; }
  void on_body(ChannelNumber, const Bytes& bytes, bool) override {
    if (buffers_)
      buffers_->body += bytes.view().substr(0, buffers_->kept_bytes - buffers_->body.size());
  }
  void on_refused(const Error& error, Cause) override { on_ended(error); }
  void on_ready() override { wakeup_.cancel(); }
  void on_published(service::PublishTag, service::PublishResult result) override {
    published_ = result;
  }
  void on_returned(const queue::Content&, std::span<const Bytes>) override { returned_ = true; }
  bool has_room() const override { return true; }
  void deliver(const service::OutgoingMessage& outgoing) override;
  std::uint64_t written_bytes() const override { return 0; }
  bool supports_cancel_notify() const override { return false; }
  void on_cancelled(const std::string&) override {}

  service::Client client_;
  std::optional<service::Channel> channel_;
  boost::asio::steady_timer wakeup_;         // cancelled by each event; expires on a timeout
  std::function<void(bool)> set_evictable_;  // the request's
  std::optional<Error> error_;
  service::PublishTag last_tag_ = 0;
  std::optional<service::PublishResult> published_;
  bool returned_ = false, closed_ = false;
  Keep keep_;
  std::optional<Fetched> fetched_;
  std::shared_ptr<Buffers> buffers_;
  service::CallbackGuard callback_guard_;
};

// The service in which the request's user may try to enter its vhost. Errors: as for open().
std::expected<std::shared_ptr<service::ReactorContext>, Response> service_for(
    Context& context, const Request& request);

// The completion callback for a Change. ServiceClient detects completion by itself.
inline constexpr auto ignore_result = [](const auto&...) {};

// The response to an error from the service. See refusal() for other errors.
Response client_refusal(const Error& error);

// Makes one change as the request's user. Returns `done`, or the refusal.
boost::asio::awaitable<Response> change_topology(Context& context, Request request,
                                                 ServiceClient::Change change, Response done);

}  // namespace warren::http
