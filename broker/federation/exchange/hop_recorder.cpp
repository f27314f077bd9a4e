#include "broker/federation/exchange/hop_recorder.h"

#include <optional>
#include <utility>

#include "broker/amqp10_codec/sections.h"
#include "broker/amqp_codec/federation_hops.h"
#include "broker/amqp_codec/property_overlay.h"
#include "broker/amqp_codec/table.h"

namespace warren::federation {

namespace {

// Smaller properties can exceed neither a frame nor the limit on the values of a table.
constexpr std::size_t small_properties_bytes = 32u << 10;
// A thousand idle links must not each keep the buffers of their largest message.
constexpr std::size_t kept_buffer_bytes = 2u << 10;

std::optional<amqp::TableWalk::RawField> earlier_hops_of(const amqp::PropertyScan& scan) {
  amqp::TableWalk walk(scan.headers.value_or(std::string_view()));
  for (amqp::TableWalk::RawField field; walk.next(field);)
    if (field.name == amqp::received_from_header) return field;
  return std::nullopt;
}

// RabbitMQ keeps a header of the wrong type in this table, first in an array under its name.
void keep_invalid_header(std::string& raw, const amqp::PropertyScan& original) {
  constexpr std::string_view name = "x-invalid-headers";
  const amqp::FieldTable headers = amqp::headers_of(original);
  const amqp::FieldTable* known = headers.as_table(name);
  amqp::FieldTable invalid = known == nullptr ? amqp::FieldTable() : *known;
  amqp::FieldArray values;
  if (const amqp::FieldValue* earlier = invalid.find(amqp::received_from_header))
    if (const auto* array = earlier->get_if<amqp::FieldArray>()) values = *array;
  values.values.insert(values.values.begin(), *headers.find(amqp::received_from_header));
  invalid.set(amqp::received_from_header, std::move(values));
  const amqp::HeaderEdit edit{name, std::move(invalid)};
  Result<std::string> edited = amqp::edit_headers(raw, {&edit, 1});
  if (edited && amqp::fits_header_frame(*edited)) raw = *std::move(edited);
}

}  // namespace

HopRecorder::HopRecorder(const UpstreamNames& names, const std::string& uri,
                         const Upstream& settings)
    : downstream_(names.downstream()),
      max_hops_(settings.max_hops),
      trusts_user_id_(settings.trust_user_id) {
  const ExchangeSite& upstream = names.upstream();
  for (const bool redelivered : {false, true}) {
    // RabbitMQ names the downstream's exchange here, although the other fields are the upstream's.
    amqp::FieldTable item{
        {"uri", uri}, {"exchange", downstream_.exchange}, {"redelivered", redelivered}};
    if (!upstream.cluster.empty()) item.add("cluster-name", upstream.cluster);
    item.add("vhost", upstream.vhost);
    if (!upstream.id.empty()) item.add(std::string(amqp::hop_id_field), upstream.id);
    amqp::write_value(items_.at(redelivered ? 1 : 0), std::move(item));
  }
}

bool HopRecorder::may_forward(const shovel::Message& message) const {
  const auto headers = amqp::scan_properties(message.properties).value().headers;
  return !headers ||
         amqp::may_forward(*headers, max_hops_,
                           {downstream_.cluster, downstream_.vhost, downstream_.id_or_name()});
}

HopRecorder::Verdict HopRecorder::apply(shovel::Message& message) {
  const amqp::PropertyScan scan = amqp::scan_properties(message.properties).value();
  const auto earlier = earlier_hops_of(scan);
  const bool is_malformed = earlier && earlier->type != 'A';
  splice(message.properties, scan, message.redelivered,
         earlier && !is_malformed ? earlier->value.substr(4) : std::string_view());
  const bool fits = buffer_.size() < small_properties_bytes || amqp::fits_header_frame(buffer_);
  if (fits) {
    if (is_malformed) keep_invalid_header(buffer_, scan);
    message.properties.swap(buffer_);
    message.exchange = downstream_.exchange;
    if (!trusts_user_id_) {
      amqp::erase_user_id(message.properties);
      amqp10::erase_user_id(message.native);
    }
  }
  for (std::string* buffer : {&field_, &buffer_})
    if (buffer->capacity() > kept_buffer_bytes) std::string().swap(*buffer);
  return !fits ? Verdict::too_large : is_malformed ? Verdict::repaired : Verdict::forward;
}

void HopRecorder::splice(std::string_view raw, const amqp::PropertyScan& scan, bool redelivered,
                         std::string_view earlier) {
  const std::string& item = redelivered ? items_.back() : items_.front();
  field_.clear();
  amqp::WireWriter<std::string> writer(field_);
  writer.short_string(amqp::received_from_header);
  writer.u8('A');
  writer.u32(static_cast<std::uint32_t>(item.size() + earlier.size()));
  writer.raw(item);
  writer.raw(earlier);
  buffer_.reserve(raw.size() + field_.size() + 4);
  amqp::write_overlaid(buffer_, raw, scan, {.headers = field_});
}

}  // namespace warren::federation
