// POST /api/exchanges/vhost/name/publish and /api/queues/vhost/name/get, and
// GET /api/aliveness-test/vhost: messages for and from whoever asks, as if by a client.
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <charconv>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/password.h"
#include "broker/protocols/http/agent.h"
#include "broker/protocols/http/amqp_json.h"
#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/message_json.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// What one request may hold in memory; the next one goes on.
constexpr std::size_t most_got = 64u << 20;

std::optional<Response> key_missing(const json::object& members,
                                    std::initializer_list<const char*> names) {
  for (const char* name : names)
    if (!members.contains(name)) return bad_request(std::string("key_missing: ") + name);
  return std::nullopt;
}

struct Publication {
  std::string routing_key;
  amqp::BasicProperties properties;
  std::string payload;
};

std::expected<Publication, Response> publication_of(const Request& request) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  if (auto missing =
          key_missing(*members, {"routing_key", "properties", "payload", "payload_encoding"}))
    return std::unexpected(*std::move(missing));
  if (!members->at("payload").is_string())
    return std::unexpected(bad_request("payload must be a string"));
  auto properties = properties_of(members->at("properties"));
  if (!properties) return std::unexpected(properties.error());
  std::string payload = text_of(*members, "payload");
  const std::string encoding = text_of(*members, "payload_encoding");
  if (encoding == "base64") {
    auto octets = auth::base64_decode(payload);
    if (!octets) return std::unexpected(bad_request("payload is no base64"));
    payload = *std::move(octets);
  } else if (encoding != "string") {
    return std::unexpected(bad_request("payload_encoding must be string or base64"));
  }
  return Publication{text_of(*members, "routing_key"), *std::move(properties), std::move(payload)};
}

struct Wanted {
  std::uint64_t count = 0;
  queue::SettleKind then = queue::SettleKind::ack;
  bool as_text = true;
  std::optional<std::uint64_t> truncate;
};

// Numbers may be text.
std::optional<std::uint64_t> number_of(const json::value& value) {
  boost::system::error_code error;
  if (!value.is_string()) {
    const auto number = value.to_number<std::uint64_t>(error);
    return error ? std::nullopt : std::optional(number);
  }
  const json::string& text = value.get_string();
  std::uint64_t number = 0;
  const auto [end, bad] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (bad != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<queue::SettleKind> mode_named(std::string_view name) {
  if (name == "ack_requeue_true") return queue::SettleKind::requeue_nack;
  if (name == "ack_requeue_false") return queue::SettleKind::ack;
  if (name == "reject_requeue_true") return queue::SettleKind::requeue_reject;
  if (name == "reject_requeue_false") return queue::SettleKind::reject;
  return std::nullopt;
}

std::expected<Wanted, Response> wanted_of(const Request& request) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  if (auto missing = key_missing(*members, {"ackmode", "count", "encoding"}))
    return std::unexpected(*std::move(missing));
  Wanted wanted;
  const auto count = number_of(members->at("count"));
  if (!count) return std::unexpected(bad_request("count must be a number"));
  wanted.count = *count;
  const auto then = mode_named(text_of(*members, "ackmode"));
  if (!then)
    return std::unexpected(
        bad_request("ackmode must be ack_requeue_true, ack_requeue_false, reject_requeue_true or "
                    "reject_requeue_false"));
  wanted.then = *then;
  const std::string encoding = text_of(*members, "encoding");
  if (encoding != "auto" && encoding != "base64")
    return std::unexpected(bad_request("Unsupported encoding. Please use auto or base64."));
  wanted.as_text = encoding == "auto";
  if (const json::value* truncate = members->if_contains("truncate")) {
    wanted.truncate = number_of(*truncate);
    if (!wanted.truncate) return std::unexpected(bad_request("truncate must be a number"));
  }
  return wanted;
}

json::object row_of(const Agent::Got& got, const Wanted& wanted) {
  const std::string_view body = got.message.content.body;
  const std::size_t shown =
      std::min<std::uint64_t>(wanted.truncate.value_or(body.size()), body.size());
  json::object row = message_json(
      got.message, {std::string(body.substr(0, shown)), shown < body.size(), wanted.as_text});
  row["message_count"] = got.left;
  // RabbitMQ's clients know it so.
  if (row["properties"].get_object().empty()) row["properties"] = json::array();
  return row;
}

}  // namespace

// What is refused is told with its code, unlike everywhere else.
boost::asio::awaitable<Response> post_message(Definitions& definitions, Request request) {
  auto message = publication_of(request);
  if (!message) co_return message.error();
  const auto opened = Agent::open(definitions, request);
  if (!opened) co_return opened.error();
  Agent& agent = **opened;
  const Result<bool> routed = co_await agent.publish(
      exchange_named(request.at("exchange")), std::move(message->routing_key),
      std::move(message->properties), std::move(message->payload));
  co_await agent.close();
  if (!routed && client_refusal(routed.error()).status == 503)
    co_return client_refusal(routed.error());
  if (!routed)
    co_return bad_request(
        fmt::format("{} {}", static_cast<int>(routed.error().code), routed.error().wire_text()));
  co_return Response{200, json::object{{"routed", *routed}}};
}

// All are held until the last one has come, so that none comes twice.
boost::asio::awaitable<Response> take_messages(Definitions& definitions, Request request) {
  const auto wanted = wanted_of(request);
  if (!wanted) co_return wanted.error();
  const auto opened = Agent::open(definitions, request);
  if (!opened) co_return opened.error();
  Agent& agent = **opened;
  json::array rows;
  std::size_t octets = 0;
  while (rows.size() < wanted->count && octets < most_got) {
    const auto got = co_await agent.get(request.at("queue"));
    if (!got && got.error().code == ReplyCode::not_found)
      co_return error_response(404, "not_found", got.error().wire_text());
    if (!got) co_return client_refusal(got.error());
    if (!*got) break;
    octets += (*got)->message.content.size();
    rows.push_back(row_of(**got, *wanted));
  }
  agent.settle(wanted->then);
  co_await agent.close();
  co_return Response{200, std::move(rows)};
}

// Declares a queue, and sends a message through it.
boost::asio::awaitable<Response> get_aliveness(Definitions& definitions, Request request) {
  const std::string name = "aliveness-test";
  const auto opened = Agent::open(definitions, request);
  if (!opened) co_return opened.error();
  Agent& agent = **opened;
  const auto change = [&](service::Definer& definer, const service::Settings&) {
    return definer.declare_queue({name}, unheard);
  };
  if (const auto declared = co_await agent.define(change); !declared)
    co_return client_refusal(declared.error());
  const auto routed = co_await agent.publish("", name, {}, "test_message");
  if (!routed) co_return client_refusal(routed.error());
  const auto got = co_await agent.get(name);
  if (!got) co_return client_refusal(got.error());
  agent.settle(queue::SettleKind::ack);
  co_await agent.close();
  if (!*got) co_return error_response(503, "failed", "the test's message did not come");
  co_return Response{200, json::object{{"status", "ok"}}};
}

}  // namespace warren::http
