#include "broker/protocols/stomp/codec/arguments.h"

#include <span>
#include <utility>

namespace warren::stomp {

namespace {

using ArgumentValue = std::optional<amqp::FieldValue>;

ArgumentValue text_argument(std::string_view text) {
  return amqp::FieldValue(trimmed(text));
}

ArgumentValue number_argument(std::string_view text) {
  if (const auto number = parse_number<std::int64_t>(text)) return amqp::FieldValue(*number);
  return std::nullopt;
}

ArgumentValue flag_argument(std::string_view text) {
  if (const auto flag = parse_flag(text)) return amqp::FieldValue(*flag);
  return std::nullopt;
}

ArgumentValue list_argument(std::string_view text) {
  amqp::FieldArray list;
  for (const std::string_view item : split_at_commas(text))
    list.values.emplace_back(item);
  return amqp::FieldValue(std::move(list));
}

ArgumentValue offset_argument(std::string_view text) {
  const std::string_view value = text.substr(text.find('=') + 1);
  if (text.starts_with("offset=")) return number_argument(value);
  if (!text.starts_with("timestamp=")) return text_argument(text);
  if (const auto seconds = parse_number<std::uint64_t>(value))
    return amqp::FieldValue(amqp::Timestamp{*seconds});
  return std::nullopt;
}

struct ArgumentHeader {
  std::string_view name;
  ArgumentValue (*convert)(std::string_view);
};

constexpr ArgumentHeader queue_headers[] = {{"x-queue-type", text_argument},
                                            {"x-expires", number_argument},
                                            {"x-message-ttl", number_argument},
                                            {"x-max-length", number_argument},
                                            {"x-max-length-bytes", number_argument},
                                            {"x-max-priority", number_argument},
                                            {"x-dead-letter-exchange", text_argument},
                                            {"x-dead-letter-routing-key", text_argument},
                                            {"x-max-age", text_argument},
                                            {"x-stream-max-segment-size-bytes", number_argument},
                                            {"x-stream-filter-size-bytes", number_argument}};

constexpr ArgumentHeader consumer_headers[] = {
    {"x-priority", number_argument},
    {"x-consumer-timeout", number_argument},
    {"x-stream-offset", offset_argument},
    {"x-stream-filter", list_argument},
    {"x-stream-match-unfiltered", flag_argument},
    {"x-stream-automatic-offset-tracking", flag_argument}};

Checked<amqp::FieldTable> read_arguments(const Head& head, std::span<const ArgumentHeader> known) {
  amqp::FieldTable arguments;
  for (const auto& [name, convert] : known) {
    const std::optional<std::string_view> text = head.find(name);
    if (!text) continue;
    ArgumentValue value = convert(*text);
    if (!value)
      return invalid_header(name, convert == flag_argument ? "true or false" : "a number");
    arguments.add(std::string(name), *std::move(value));
  }
  return arguments;
}

}  // namespace

Checked<QueueOptions> queue_options(const Head& head, Destination::Kind kind) {
  Checked<amqp::FieldTable> arguments = read_arguments(head, queue_headers);
  if (!arguments) return std::unexpected(arguments.error());
  std::optional<bool> durable = head.flag("durable");
  // In a SEND, this older name of the header concerns only the message.
  if (!durable && head.command != "SEND") durable = head.flag("persistent");
  const bool is_queue = kind == Destination::Kind::queue;
  const bool is_temporary = !is_queue || durable == false;
  return QueueOptions{
      .durable = durable.value_or(is_queue),
      .exclusive =
          head.flag("exclusive").value_or(is_temporary && kind != Destination::Kind::topic),
      .auto_delete = head.flag("auto-delete").value_or(is_temporary),
      .arguments = *std::move(arguments)};
}

Checked<amqp::FieldTable> consumer_arguments(const Head& head) {
  return read_arguments(head, consumer_headers);
}

bool is_durable_subscription(const Head& head) {
  return head.flag("durable") == true || head.flag("persistent") == true;
}

}  // namespace warren::stomp
