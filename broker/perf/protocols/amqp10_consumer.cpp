#include "broker/perf/protocols/amqp10_consumer.h"

#include "broker/amqp10_codec/performatives.h"

namespace warren::perf {

namespace {

// Stands in for "no limit". It exceeds the largest --ack-every.
constexpr std::uint32_t unlimited_credit = 1u << 17;

std::string offset_filter(const std::string& offset) {
  constexpr std::string_view name = "rabbitmq:stream-offset-spec";
  std::string filter;
  if (offset.empty()) return filter;
  amqp10::Writer writer(filter);
  const auto map = writer.begin_map();
  writer.symbol(name).descriptor(name).string(offset);
  writer.end(map);
  return filter;
}

}  // namespace

std::string Amqp10Consumer::open(const Uri& uri, const std::string& queue) {
  return link_.open(uri,
                    {.role = amqp10::Role::receiver,
                     .address = "/queues/" + amqp_client::escaped(queue),
                     .presettled = options_.auto_ack,
                     .filter = offset_filter(options_.offset)},
                    {.link = {.on_part = std::bind_front(&Amqp10Consumer::on_part, this)}});
}

void Amqp10Consumer::start() {
  link_.watch([this](const std::string& reason) { tally_.failure = "consumer: " + reason; });
  grant_credit();
  link_.connection().flush();
}

void Amqp10Consumer::grant_credit() {
  const bool is_limited = options_.prefetch > 0 && !options_.auto_ack;
  link_.connection().link().allow(received_ + (is_limited ? options_.prefetch : unlimited_credit));
}

void Amqp10Consumer::acknowledge() {
  link_.connection().link().accept(last_id_, true);
  grant_credit();
  link_.connection().flush();
}

bool Amqp10Consumer::on_part(const amqp_client::DeliveryPart& part) {
  if (part.is_aborted) return true;
  if (part.is_first) read_sections(part.payload);
  if (!part.is_last) return true;
  last_id_ = part.delivery_id;
  ++received_;
  if (options_.auto_ack) grant_credit();
  on_whole_message();
  return true;
}

// Reads only the header and the start of the body.
void Amqp10Consumer::read_sections(std::string_view payload) {
  for (;;) {
    const amqp10::Extent extent = amqp10::extent_of(payload);
    if (extent.status != amqp10::Extent::Status::known) return;
    const amqp10::Descriptor kind = amqp10::descriptor_at(payload);
    if (kind == amqp10::Descriptor::data)
      return on_body_start(payload.substr(extent.prefix_bytes, extent.content_bytes));
    const std::size_t size = extent.prefix_bytes + extent.content_bytes;
    if (size > payload.size()) return;
    if (kind == amqp10::Descriptor::header) {
      const auto header = amqp10::decode<amqp10::Header>(amqp10::Value::of(payload));
      if (header && !header->first_acquirer) ++tally_.redelivered;
    }
    payload.remove_prefix(size);
  }
}

}  // namespace warren::perf
