#include "broker/catalog/jms/subscription_filter.h"

#include <fmt/format.h>

#include <charconv>
#include <iterator>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/snapshot.h"
#include "broker/selector/clause.h"

namespace warren::catalog {

namespace {

constexpr char jms_selector_argument[] = "x-jms-selector";
// Any other filters, in hexadecimal, because exported definitions must be text.
constexpr char link_filters_argument[] = "x-link-filters";

// Empty if the text is not hexadecimal.
std::string filter_from_hex(std::string_view text) {
  std::string bytes;
  for (; text.size() >= 2; text.remove_prefix(2)) {
    std::uint8_t byte = 0;
    if (std::from_chars(text.data(), text.data() + 2, byte, 16).ptr != text.data() + 2) return {};
    bytes.push_back(static_cast<char>(byte));
  }
  return text.empty() ? bytes : std::string();
}

bool is_subscription_queue(std::string_view name) {
  return name.starts_with(durable_subscription_prefix) ||
         name.starts_with(shared_subscription_prefix) || name.starts_with(dynamic_queue_prefix);
}

bool excludes_source(const SubscriptionFilter& filter, const MessageSource& source) {
  if (source.connection == 0) return false;
  if (filter.excluded_client_id) return *filter.excluded_client_id == source.client_id;
  return filter.excluded_node == source.node && filter.excluded_connection == source.connection;
}

}  // namespace

Argument filter_argument(std::string_view filter) {
  const auto clauses = selector::decode_clauses(filter);
  if (clauses && clauses->size() == 1 &&
      clauses->front().kind == selector::Clause::Kind::jms_selector &&
      is_utf8(clauses->front().source))
    return {jms_selector_argument, "longstr", clauses->front().source};
  Argument argument{link_filters_argument, "longstr", {}};
  for (const char byte : filter)
    fmt::format_to(std::back_inserter(argument.value), "{:02x}", static_cast<std::uint8_t>(byte));
  return argument;
}

std::string filter_of_arguments(const Arguments& arguments) {
  if (const Argument* encoded = find_argument(arguments, link_filters_argument))
    return filter_from_hex(encoded->value);
  const Argument* text = find_argument(arguments, jms_selector_argument);
  if (text == nullptr || text->value.empty()) return {};
  const selector::Clause clauses[] = {{selector::Clause::Kind::jms_selector, text->value}};
  return selector::encode_clauses(clauses);
}

std::optional<SubscriptionFilter> SubscriptionFilter::of(const QueueInfo& queue) {
  if (!is_subscription_queue(queue.name)) return std::nullopt;
  SubscriptionFilter filter{.id = queue.id};
  if (auto loaded = selector::Expression::load(filter_of_arguments(queue.arguments)))
    filter.expression = *std::move(loaded);
  const Argument* no_local = find_argument(queue.arguments, no_local_argument);
  if (no_local == nullptr && filter.expression.matches_all()) return std::nullopt;
  if (no_local != nullptr && queue.exclusive) {
    filter.excluded_node = queue.node;
    filter.excluded_connection = queue.owner;
  } else if (no_local != nullptr) {
    filter.excluded_client_id = no_local->value;
  }
  return filter;
}

bool apply_subscription_filters(const Snapshot& catalog, const selector::Candidate& message,
                                std::vector<QueueId>& queues, const MessageSource& source) {
  const SubscriptionFilters& filters = catalog.subscription_filters();
  if (filters.empty()) return false;
  const auto rejects = [&](QueueId id) {
    const SubscriptionFilter* filter = filters.find(id);
    return filter != nullptr &&
           (excludes_source(*filter, source) || !filter->expression.matches(message));
  };
  return std::erase_if(queues, rejects) > 0;
}

}  // namespace warren::catalog
