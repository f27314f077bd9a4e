#include "broker/protocols/http/agent.h"

#include <fmt/format.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <utility>
#include "broker/protocols/http/bounds.h"

namespace warren::http {

namespace asio = boost::asio;

namespace {

// Longer than the service takes for any call.
constexpr std::chrono::seconds longest{30};

// Cut to the length that AMQP clients are told.
Error shortened(const Error& error) {
  const std::string text = error.wire_text();
  return {error.code, text.substr(text.find(" - ") + 3)};
}

}  // namespace

std::expected<std::unique_ptr<Agent>, Response> Agent::open(Definitions& definitions,
                                                            const Request& request) {
  const std::string vhost = request.at("vhost");
  const auto catalog = definitions.catalog();
  if (catalog && !catalog->vhost_exists(vhost)) return std::unexpected(not_found());
  const std::shared_ptr<service::Broker> broker = definitions.broker();
  if (!broker || broker->is_stopped())
    return std::unexpected(
        error_response(503, "service_unavailable", "this node serves no clients now"));
  std::unique_ptr<Agent> agent(new Agent(broker, broker->next_key()));
  if (const auto in = agent->client_.login().enter_vouched(request.login.user, vhost); !in)
    return std::unexpected(client_refusal(in.error()));
  agent->conversation_.emplace(agent->client_, ChannelNumber{1},
                               service::Conversation::Sinks{*agent, *agent, *agent});
  return agent;
}

Agent::Agent(const std::shared_ptr<service::Broker>& broker, std::uint64_t key)
    : client_(broker, key, fmt::format("localhost#{} -> ", key), *this),
      news_(broker->reactor().io(), longest) {}

Agent::~Agent() {
  release([] {});
}

void Agent::release(std::function<void()> done) {
  if (!conversation_ || !conversation_->is_open()) return;
  conversation_->close(false, std::move(done));
  client_.close([] {});
  client_.leave();
}

void Agent::on_ended(const Error& why) {
  if (!error_) error_ = shortened(why);
  release([] {});
  news_.cancel();
}

asio::awaitable<Result<void>> Agent::await(Result<void> begun, std::function<bool()> is_over) {
  if (!begun) on_ended(begun.error());
  while (!error_ && !is_over()) {
    if (const std::string reason(client_.intake().blocked_by()); !reason.empty())
      on_ended({ReplyCode::internal_error, "publishers wait: " + reason});
    else if (const auto [has_news] = co_await news_.async_wait(asio::as_tuple(asio::use_awaitable));
             !has_news)
      on_ended({ReplyCode::internal_error,
                "the broker did not answer; publishers wait while there is an alarm"});
  }
  if (error_) co_return std::unexpected(*error_);
  co_return Result<void>();
}

asio::awaitable<Result<void>> Agent::define(Change change) {
  co_return co_await await(change(conversation_->definer(), client_.broker().settings()),
                           [this] { return conversation_->is_done(); });
}

asio::awaitable<Result<bool>> Agent::publish(std::string exchange, std::string routing_key,
                                             amqp::BasicProperties properties, std::string body) {
  const service::Settings& settings = client_.broker().settings();
  const std::string raw = amqp::encode_properties(properties);
  service::Message message{.exchange = exchange,
                           .routing_key = routing_key,
                           .mandatory = true,
                           .raw_properties = raw,
                           .body = Bytes(std::move(body))};
  accepted_.reset();
  returned_ = false;
  Result<void> sent = check_message(settings, message);
  if (sent && message.body.size() > settings.body_part_octets)
    sent = co_await upload(message);
  else if (sent)
    sent = conversation_->publisher().publish(message, ++last_tag_);
  sent = co_await await(sent, [this] { return accepted_.has_value(); });
  if (!sent) co_return std::unexpected(sent.error());
  if (*accepted_) co_return !returned_;
  co_return fail(ReplyCode::precondition_failed,
                 "Unable to publish message. Check queue limits, and its leader.");
}

// REQUIRES: the caller keeps what the message views.
asio::awaitable<Result<void>> Agent::upload(service::Message message) {
  service::Publisher& publisher = conversation_->publisher();
  const std::size_t part = client_.broker().settings().body_part_octets;
  Bytes rest = std::exchange(message.body, {});
  Result<void> going = publisher.begin(message, ++last_tag_);
  while (going && rest.size() > part) {
    publisher.add(rest.slice(0, part));
    rest = rest.slice(part, rest.size() - part);
    going = co_await await(
        {}, [this] { return client_.turn().may_publish() && !client_.awaits_cluster(); });
  }
  message.body = rest;
  co_return going ? publisher.end(message) : going;
}

asio::awaitable<Result<std::optional<Agent::Got>>> Agent::get(std::string queue) {
  Result<void> asked = check_names({queue});
  if (asked) asked = conversation_->subscriber().get(queue, false, unheard);
  asked = co_await await(asked, [this] { return conversation_->is_done(); });
  if (!asked) co_return std::unexpected(asked.error());
  if (got_) got_->message.content.body = octets_->body;
  co_return std::exchange(got_, std::nullopt);
}

void Agent::deliver(const service::Handout& handout) {
  const queue::Content& content = handout.delivery.content;
  octets_ = std::make_shared<Octets>(content.owner, std::string(handout.properties));
  if (handout.delivery.parts.empty()) octets_->body = content.body;
  got_ = Got{{.redelivered = handout.delivery.redelivered,
              .content = {octets_, content.exchange, content.routing_key, octets_->properties}},
             handout.ready_left.value_or(0)};
}

void Agent::settle(queue::SettleKind kind) {
  (void)conversation_->subscriber().settle(DeliveryTag(0), true, kind);
}

asio::awaitable<void> Agent::close() {
  release(life_.guard([this] {
    closed_ = true;
    news_.cancel();
  }));
  (void)co_await await({}, [this] { return closed_; });
}

Response client_refusal(const Error& error) {
  switch (error.code) {
    case ReplyCode::not_found:
      return error_response(404, "not_found", error.text);
    case ReplyCode::access_refused:
    case ReplyCode::not_allowed:
      return not_authorised("Access refused.");
    case ReplyCode::internal_error:
    case ReplyCode::connection_forced:
      return error_response(503, "service_unavailable", error.text);
    default:
      return bad_request(error.text);
  }
}

asio::awaitable<Response> act(Definitions& definitions, Request request, Agent::Change change,
                              Response done) {
  const auto agent = Agent::open(definitions, request);
  if (!agent) co_return agent.error();
  const Result<void> changed = co_await (*agent)->define(std::move(change));
  co_await (*agent)->close();
  co_return changed ? done : client_refusal(changed.error());
}

}  // namespace warren::http
