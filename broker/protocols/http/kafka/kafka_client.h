// KafkaClient: runs the handlers of Kafka's requests for the user of one HTTP request, without a
// socket. Validation, permissions and audit events are therefore those of a Kafka connection. Owned
// by the request's coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/kafka/call.h"
#include "broker/protocols/kafka/codec/error_code.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/protocols/kafka/permission_check.h"
#include "broker/service/client.h"
#include "broker/service/sinks.h"

namespace warren::http {

class KafkaClient final : private service::ClientSink {
 public:
  // An error is the response to the HTTP request. After one, make no further call.
  template <typename T>
  using Answer = boost::asio::awaitable<std::expected<T, Response>>;

  // For the requests that have a timeout. A wait of this client lasts longer.
  static constexpr std::int32_t request_timeout_ms = 20'000;

  // Logs in to the request's vhost. Errors: as for ServiceClient, and 400 during an upgrade from a
  // version without topics.
  static std::expected<std::unique_ptr<KafkaClient>, Response> open(Context& context,
                                                                    const Request& request);
  ~KafkaClient() override;
  KafkaClient(const KafkaClient&) = delete;
  KafkaClient& operator=(const KafkaClient&) = delete;

  // The views in the response are valid until the next call.
  template <typename Message>
  Answer<typename Message::Response> call(Message message) {
    kafka::RequestFrame frame;
    frame.key = Message::api.key;
    frame.version = Message::api.max;
    const auto state = std::make_shared<typename kafka::Call<Message>::State>(connection_, frame);
    state->request = std::move(message);
    call_ = state;
    ++connection_.started_requests;
    void (*const handler)(const kafka::Call<Message>&) = kafka::handle;
    handler(kafka::Call<Message>(state));
    auto reader = co_await response_body(Message::api);
    if (!reader) co_return std::unexpected(reader.error());
    typename Message::Response response;
    (*reader)(response);
    CHECK(reader->ok(), "the response to {} cannot be decoded", Message::api.name);
    co_return response;
  }

  // `check` starts a check of permissions. Error: 503, also if a verdict is unavailable.
  using OnVerdicts = std::function<void(const kafka::Verdicts&)>;
  Answer<kafka::Verdicts> verdicts(std::function<void(const OnVerdicts&)> check);

  // For the parts of handlers that need no request. Their callbacks must call wake().
  kafka::ConnectionContext& connection() { return connection_; }
  void wake() { wakeup_.cancel(); }
  // Also checks its condition a few times a second. Error: 503.
  Answer<void> wait_until(std::function<bool()> is_over);

 private:
  KafkaClient(const std::shared_ptr<service::ReactorContext>& service, const Request& request);
  Answer<kafka::Reader> response_body(kafka::Api api);
  void end(const std::string& reason);

  void on_ended(const Error& why) override { end(why.text); }
  void on_tick(BootTime now) override;
  void on_turn_end() override;
  bool wants_parts() const override { return false; }
  void on_body(ChannelNumber, const Bytes&, bool) override {}

  kafka::Settings settings_;
  kafka::Listener listener_;
  std::string peer_host_;
  service::Client client_;
  kafka::ConnectionContext connection_;
  boost::asio::steady_timer wakeup_;         // cancelled by each event; expires on a timeout
  std::function<void(bool)> set_evictable_;  // the request's
  std::shared_ptr<kafka::CallState> call_;
  Bytes response_;
  std::optional<std::string> failure_;
};

// The HTTP response for an error in a response of Kafka's protocol.
Response kafka_refusal(kafka::ErrorCode code, const std::optional<std::string>& message);

}  // namespace warren::http
