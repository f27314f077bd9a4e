#include "broker/queue_group/stream_filter.h"

#include <algorithm>
#include <utility>

#include "broker/amqp_codec/properties.h"

namespace warren::queue_group {

namespace {

constexpr std::string_view filter_header = "x-stream-filter-value";

}  // namespace

bool matches(const queue::StreamReading& reading, const queue::Content& content) {
  if (reading.filters.empty()) return true;
  const auto scan = amqp::scan_properties(content.properties);
  if (!scan || !scan->headers) return reading.match_unfiltered;
  const amqp::FieldTable headers = amqp::headers_of(*scan);
  const auto value = headers.as_string(filter_header);
  if (!value) return reading.match_unfiltered;
  if (value->empty() && reading.match_unfiltered) return true;  // as in RabbitMQ
  return std::ranges::find(reading.filters, *value) != reading.filters.end();
}

bool ReaderFilters::match(const queue::Consumer& reader, const queue::Content& content,
                          Stamp wall_time) {
  if (reader.filter.empty()) return true;
  const auto [at, is_new] = parsed_.try_emplace(reader.number);
  auto& [number, expression] = *at;
  if (is_new)
    if (auto parsed = selector::Expression::load(reader.filter)) expression = *std::move(parsed);
  if (!expression) return false;
  judged_ += (content.properties.size() + content.native.size()) * expression->weight();
  return expression->matches({content.properties, content.native, wall_time.value});
}

}  // namespace warren::queue_group
