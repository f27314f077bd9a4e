#include "broker/service/publish/prepared.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/catalog/level_6.h"
#include "broker/catalog/levels.h"
#include "broker/peers/direct_reply.h"
#include "broker/queue_group/header_keys.h"

namespace warren::service {

namespace {

using queue::PrepareStep;

constexpr std::uint32_t default_timeout_ms = 6'000;
constexpr std::int64_t longest_timeout_ms = 86'400'000;
constexpr std::size_t longest_id = 255;

constexpr std::pair<std::string_view, PrepareStep> steps[] = {
    {"x-prepare-id", PrepareStep::prepare},
    {"x-commit-id", PrepareStep::commit},
    {"x-rollback-id", PrepareStep::roll_back}};

std::unexpected<Error> bad_header(std::string_view name, std::string_view wanted,
                                  const amqp::FieldValue& given) {
  return fail(ReplyCode::precondition_failed,
              fmt::format("invalid header '{}': {} is expected, not {}", name, wanted,
                          amqp::describe(&given)));
}

Result<queue::Preparation> step_in(const amqp::FieldTable& table, bool has_body) {
  const bool ignores_decisions = has_body && table.contains("x-prepare-id");
  queue::Preparation preparation;
  for (const auto& [name, step] : steps) {
    const amqp::FieldValue* value = table.find(name);
    if (value == nullptr || (ignores_decisions && step != PrepareStep::prepare)) continue;
    if (preparation)
      return fail(ReplyCode::precondition_failed,
                  "a message may have only one of the headers 'x-prepare-id', 'x-commit-id' and "
                  "'x-rollback-id'");
    const auto* id = value->get_if<std::string>();
    if (id == nullptr || id->empty() || id->size() > longest_id)
      return bad_header(name, "a string of 1 to 255 bytes", *value);
    preparation.id = queue_group::key_of_text(*id);
    preparation.step = step;
  }
  return preparation;
}

}  // namespace

Result<queue::Preparation> preparation_of(const amqp::PropertyScan& properties, bool has_body,
                                          catalog::Level level) {
  if (!properties.has_preparation) return queue::Preparation();
  const amqp::FieldTable table = amqp::headers_of(properties);
  Result<queue::Preparation> preparation = step_in(table, has_body);
  if (!preparation && has_body && !table.contains("x-prepare-id")) return queue::Preparation();
  if (!preparation) return preparation;
  if (preparation->decides()) {
    preparation->is_kept = level >= catalog::level_6;
    preparation->may_be_data = preparation->is_kept && has_body;
    return preparation;
  }
  preparation->is_kept = stays_until_decided(properties, level);
  preparation->asks = properties.reply_to && !peers::address_of(*properties.reply_to);
  preparation->timeout_ms = default_timeout_ms;
  if (const amqp::FieldValue* value = table.find("x-prepare-timeout")) {
    const std::int64_t timeout = value->as_integer().value_or(0);
    if (timeout < 1 || timeout > longest_timeout_ms)
      return bad_header("x-prepare-timeout", "a number of milliseconds up to a day", *value);
    preparation->timeout_ms = static_cast<std::uint32_t>(timeout);
  }
  return preparation;
}

// STOMP and MQTT have only strings.
bool stays_until_decided(const amqp::PropertyScan& properties, catalog::Level level) {
  constexpr std::string_view discard = "x-prepare-discard";
  const amqp::FieldTable table = amqp::headers_of(properties);
  return level >= catalog::level_6 && table.as_bool(discard) != true &&
         table.as_string(discard) != "true";
}

void keep_prepared(const amqp::PropertyScan& properties, std::vector<amqp::HeaderEdit>& edits) {
  const amqp::FieldTable table = amqp::headers_of(properties);
  edits.push_back({"x-prepare-id", std::nullopt});
  edits.push_back({"x-prepared-id", *table.find("x-prepare-id")});
}

}  // namespace warren::service
