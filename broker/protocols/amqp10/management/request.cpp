#include "broker/protocols/amqp10/management/request.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/wire.h"
#include "broker/base/utf8.h"

namespace warren::amqp10::management {

namespace {

// Removes the text up to and including the first `separator`, and returns it without that.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

// Parsing continues after an error, and the first error is reported.
class RequestParser {
 public:
  explicit RequestParser(Value body) : body_(body) {}

  Result<Request> parse(std::string_view method, std::string_view target) {
    if (const auto operation = route(method, target))
      request_.operation = *operation;
    else
      error_ = fmt::format("unsupported request '{} {}'", method, target);
    if (error_) return fail(ReplyCode::syntax_error, *std::move(error_));
    return std::move(request_);
  }

 private:
  std::optional<Operation> route(std::string_view method, std::string_view target);
  std::optional<Operation> route_queue(std::string_view method, std::string_view path);
  std::optional<Operation> route_exchange(std::string_view method, std::string_view path);

  void read_queue();
  void read_exchange();
  void read_binding();
  void read_binding_parameters(std::string_view parameters, char separator);
  void set_destination(bool is_queue, std::string name);
  void check_binding(bool has_source);

  Items body_items();
  bool flag(std::string_view field, Value value);
  std::string text(std::string_view field, Value value);
  std::string unescaped(std::string_view escaped);
  amqp::FieldTable arguments(Value map);
  void check_length(std::string_view name);
  void check_name(std::string_view name);
  void refuse(std::string why) {
    if (!error_) error_ = std::move(why);
  }

  const Value body_;
  Request request_;
  std::size_t destinations_ = 0;
  std::optional<std::string> error_;
};

std::optional<Operation> RequestParser::route(std::string_view method, std::string_view target) {
  constexpr std::string_view queues = "/queues/", exchanges = "/exchanges/",
                             bindings = "/bindings/";
  const std::string_view path = take_until(target, '?');
  if (path.starts_with(queues)) return route_queue(method, path.substr(queues.size()));
  if (path.starts_with(exchanges)) return route_exchange(method, path.substr(exchanges.size()));
  if (method == "POST" && path == "/bindings") {
    read_binding();
    return Operation::bind;
  }
  if (method == "GET" && path == "/bindings") {
    std::string query(target);
    std::ranges::replace(query, '+', ' ');
    read_binding_parameters(query, '&');
    return Operation::list_bindings;
  }
  if (method == "DELETE" && path.starts_with(bindings)) {
    read_binding_parameters(path.substr(bindings.size()), ';');
    return Operation::unbind;
  }
  if (method == "PUT" && path == "/auth/tokens") {
    if (!body_.as_binary()) refuse("the token must be a binary");
    request_.token = body_.content();
    return Operation::renew_token;
  }
  return std::nullopt;
}

std::optional<Operation> RequestParser::route_queue(std::string_view method,
                                                    std::string_view path) {
  const bool has_subresource = path.contains('/');
  request_.queue.name = unescaped(take_until(path, '/'));
  check_name(request_.queue.name);
  if (method == "DELETE" && path == "messages") return Operation::purge_queue;
  if (has_subresource) return std::nullopt;
  if (method == "DELETE") return Operation::delete_queue;
  if (method == "GET") return Operation::get_queue;
  if (method != "PUT") return std::nullopt;
  read_queue();
  return Operation::declare_queue;
}

std::optional<Operation> RequestParser::route_exchange(std::string_view method,
                                                       std::string_view path) {
  if (path.contains('/')) return std::nullopt;
  request_.exchange.name = unescaped(path);
  check_name(request_.exchange.name);
  if (method == "DELETE") return Operation::delete_exchange;
  if (method != "PUT") return std::nullopt;
  read_exchange();
  return Operation::declare_exchange;
}

void RequestParser::read_queue() {
  service::QueueDeclaration& queue = request_.queue;
  if (queue.name.empty()) refuse("declare queue with empty name not allowed");
  queue.durable = true;
  Items items = body_items();
  for (Value key, value; items.next(key, value);) {
    const std::string_view field = key.as_text().value_or("");
    if (field == "durable")
      queue.durable = flag(field, value);
    else if (field == "exclusive")
      queue.exclusive = flag(field, value);
    else if (field == "auto_delete")
      queue.auto_delete = flag(field, value);
    else if (field == "arguments")
      queue.arguments = arguments(value);
    else
      refuse(fmt::format("bad queue property '{}'", field));
  }
}

void RequestParser::read_exchange() {
  service::ExchangeDeclaration& exchange = request_.exchange;
  exchange.type = "direct";
  exchange.durable = true;
  Items items = body_items();
  for (Value key, value; items.next(key, value);) {
    const std::string_view field = key.as_text().value_or("");
    if (field == "type")
      exchange.type = text(field, value);
    else if (field == "durable")
      exchange.durable = flag(field, value);
    else if (field == "auto_delete")
      exchange.auto_delete = flag(field, value);
    else if (field == "internal")
      exchange.internal = flag(field, value);
    else if (field == "arguments")
      exchange.arguments = arguments(value);
    else
      refuse(fmt::format("bad exchange property '{}'", field));
  }
  check_length(exchange.type);
}

void RequestParser::read_binding() {
  service::Binding& binding = request_.binding;
  Items items = body_items();
  for (Value key, value; items.next(key, value);) {
    const std::string_view field = key.as_text().value_or("");
    if (field == "source")
      binding.source = text(field, value);
    else if (field == "destination_queue" || field == "destination_exchange")
      set_destination(field == "destination_queue", text(field, value));
    else if (field == "binding_key")
      binding.routing_key = text(field, value);
    else if (field == "arguments")
      binding.arguments = arguments(value);
    else
      refuse(fmt::format("bad binding field '{}'", field));
  }
  check_binding(!body_.find("source").is_null());
}

void RequestParser::read_binding_parameters(std::string_view parameters, char separator) {
  bool has_source = false, has_key = false;
  while (!parameters.empty() && !error_) {
    std::string_view value = take_until(parameters, separator);
    const std::string_view name = take_until(value, '=');
    has_source |= name == "src";
    has_key |= name == "key";
    if (name == "src")
      request_.binding.source = unescaped(value);
    else if (name == "dstq" || name == "dste")
      set_destination(name == "dstq", unescaped(value));
    else if (name == "key")
      request_.binding.routing_key = unescaped(value);
    else if (name == "args")
      request_.arguments_hash = value;
    else
      refuse(fmt::format("bad binding parameter '{}'", name));
  }
  check_binding(has_source);
  if (!has_key) refuse("the parameter 'key' is missing");
}

void RequestParser::set_destination(bool is_queue, std::string name) {
  ++destinations_;
  request_.binding.kind =
      is_queue ? catalog::DestinationKind::queue : catalog::DestinationKind::exchange;
  request_.binding.destination = std::move(name);
}

void RequestParser::check_binding(bool has_source) {
  if (!has_source || destinations_ != 1) refuse("a binding needs a source and one destination");
  check_name(request_.binding.source);
  check_name(request_.binding.destination);
  check_length(request_.binding.routing_key);
}

Items RequestParser::body_items() {
  if (body_.type() == Type::map) return body_.items();
  if (!body_.is_null()) refuse("the body must be a map");
  return {};
}

bool RequestParser::flag(std::string_view field, Value value) {
  const auto given = value.as_bool();
  if (!given) refuse(fmt::format("'{}' must be a boolean", field));
  return given.value_or(false);
}

std::string RequestParser::text(std::string_view field, Value value) {
  const auto given = value.as_text();
  if (!given || !is_utf8(*given)) refuse(fmt::format("'{}' must be a UTF-8 string", field));
  return std::string(given.value_or(""));
}

std::string RequestParser::unescaped(std::string_view escaped) {
  const auto name = percent_decode(escaped);
  if (!name) refuse(fmt::format("'{}' is not percent-encoded UTF-8", escaped));
  return name.value_or("");
}

amqp::FieldTable RequestParser::arguments(Value map) {
  if (map.is_null()) return {};
  if (map.type() != Type::map || map.content().size() > argument_bytes_limit) {
    refuse(fmt::format("'arguments' must be a map of at most {} bytes", argument_bytes_limit));
    return {};
  }
  amqp::FieldTable table = to_field_table(map);
  if (table.size() * 2 != map.items().remaining())
    refuse("unsupported argument: its name or type has no equivalent in AMQP 0-9-1");
  return table;
}

void RequestParser::check_length(std::string_view name) {
  if (name.size() > amqp::short_string_limit)
    refuse(fmt::format("a name or key is longer than {} bytes", amqp::short_string_limit));
}

// The service would remove line ends, and so act on a different name.
void RequestParser::check_name(std::string_view name) {
  check_length(name);
  if (name.contains('\n') || name.contains('\r'))
    refuse(
        fmt::format("Bad name '{}': line feed and carriage return characters not allowed", name));
}

}  // namespace

Result<Request> parse_request(const Sections& message) {
  const Properties& properties = message.properties;
  if (!properties.subject || !properties.to || properties.reply_to != "$me")
    return fail(ReplyCode::syntax_error,
                "a request needs a method in 'subject', a path in 'to' and '$me' in 'reply-to'");
  return RequestParser(message.body).parse(*properties.subject, *properties.to);
}

}  // namespace warren::amqp10::management
