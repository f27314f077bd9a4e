#include "broker/federation/queue/visit_headers.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/amqp_codec/federation_hops.h"
#include "broker/amqp_codec/property_overlay.h"
#include "broker/amqp_codec/table.h"

namespace warren::federation {

namespace {

constexpr std::string_view original_exchange_header = "x-original-exchange";
constexpr std::string_view original_key_header = "x-original-routing-key";
constexpr std::string_view invalid_values_header = "x-invalid-headers";

void append_string_field(std::string& out, std::string_view name, std::string_view value) {
  amqp::WireWriter<std::string> writer(out);
  writer.short_string(name);
  writer.u8('S');
  writer.long_string(value);
}

// The new value of x-invalid-headers, which has an array of the invalid values of each header.
amqp::FieldTable with_invalid_value(const amqp::FieldTable& headers,
                                    const amqp::FieldValue& value) {
  amqp::FieldTable invalid;
  if (const amqp::FieldTable* known = headers.as_table(invalid_values_header))
    invalid = *known;
  else if (const amqp::FieldValue* other = headers.find(invalid_values_header))
    invalid.set(invalid_values_header, amqp::FieldArray{{*other}});
  amqp::FieldArray values{{value}};
  if (const amqp::FieldValue* earlier = invalid.find(amqp::received_from_header)) {
    if (const auto* array = earlier->get_if<amqp::FieldArray>())
      values.values.insert(values.values.end(), array->values.begin(), array->values.end());
    else
      values.values.push_back(*earlier);
  }
  invalid.set(amqp::received_from_header, std::move(values));
  return invalid;
}

}  // namespace

VisitHeaders::VisitHeaders(std::string uri, std::string queue, std::size_t max_bytes)
    : uri_(std::move(uri)), queue_(std::move(queue)), max_bytes_(max_bytes) {
  for (const bool redelivered : {false, true}) {
    std::string& field = first_visits_[redelivered ? 1 : 0];
    amqp::WireWriter<std::string>(field).short_string(amqp::received_from_header);
    amqp::write_value(field, amqp::FieldArray{{visit(redelivered, 1)}});
  }
}

amqp::FieldTable VisitHeaders::visit(bool redelivered, std::int64_t count) const {
  return {{"uri", uri_}, {"queue", queue_}, {"redelivered", redelivered}, {"visit-count", count}};
}

void VisitHeaders::apply(std::string& properties, const Arrival& arrival) {
  // Smaller properties cannot reach the limit on the number of values.
  constexpr std::size_t few_bytes = amqp::table_value_limit;
  const amqp::PropertyScan scan = amqp::scan_properties(properties).value();
  const bool is_plain =
      !scan.has_cc && !amqp::has_field(scan.headers.value_or(""), amqp::received_from_header);
  if (is_plain)
    write_first_visit(properties, scan, arrival);
  else
    edited_ = with_visit(properties, amqp::headers_of(scan), arrival);
  if (edited_.size() <= max_bytes_ &&
      ((is_plain && edited_.size() < few_bytes) || amqp::fits_header_frame(edited_)))
    return properties.swap(edited_);
  const amqp::HeaderEdit without_cc{"CC", std::nullopt};
  if (scan.has_cc) properties = amqp::edit_headers(properties, {&without_cc, 1}).value();
}

// The usual case needs no decoding.
void VisitHeaders::write_first_visit(std::string_view properties, const amqp::PropertyScan& scan,
                                     const Arrival& arrival) {
  added_.clear();
  append_string_field(added_, original_exchange_header, arrival.exchange);
  append_string_field(added_, original_key_header, arrival.routing_key);
  added_ += first_visits_[arrival.redelivered ? 1 : 0];
  edited_.reserve(properties.size() + added_.size() + sizeof(std::uint32_t));
  amqp::write_overlaid(edited_, properties, scan, {.headers = added_});
}

std::string VisitHeaders::with_visit(std::string_view properties, const amqp::FieldTable& headers,
                                     const Arrival& arrival) const {
  std::vector<amqp::HeaderEdit> edits;
  amqp::FieldArray visits{{amqp::FieldValue()}};
  std::int64_t count = 0;
  const amqp::FieldValue* known = headers.find(amqp::received_from_header);
  if (const auto* earlier = known != nullptr ? known->get_if<amqp::FieldArray>() : nullptr) {
    for (const amqp::FieldValue& item : earlier->values) {
      const auto* hop = item.get_if<amqp::FieldTable>();
      if (hop != nullptr && hop->as_string("uri") == uri_ && hop->as_string("queue") == queue_)
        count = std::max(count, hop->as_integer("visit-count").value_or(0));
      else
        visits.values.push_back(item);
    }
  } else {
    edits.push_back({original_exchange_header, arrival.exchange});
    edits.push_back({original_key_header, arrival.routing_key});
    if (known != nullptr)
      edits.push_back({invalid_values_header, with_invalid_value(headers, *known)});
  }
  visits.values.front() = visit(arrival.redelivered, count < INT64_MAX ? count + 1 : count);
  edits.push_back({amqp::received_from_header, std::move(visits)});
  if (const amqp::FieldValue* keys = headers.find("CC")) {
    edits.push_back({"CC", std::nullopt});
    edits.push_back({"x-original-cc", *keys});
  }
  return amqp::edit_headers(properties, edits).value();
}

}  // namespace warren::federation
