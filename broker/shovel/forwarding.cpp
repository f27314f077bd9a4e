#include "broker/shovel/forwarding.h"

#include <boost/pfr/core.hpp>
#include <utility>

#include "broker/amqp10_codec/annotations.h"
#include "broker/amqp10_codec/writer.h"

namespace warren::shovel {

namespace {

void add_to_trace(amqp::FieldTable& trace, const std::string& side, const Endpoint& end) {
  if (end.address) trace.add(side + "-address", *end.address);
  if (end.queue) trace.add(side + "-queue", *end.queue);
  if (end.exchange) trace.add(side + "-exchange", *end.exchange);
  if (end.key) trace.add(side + "-exchange-key", *end.key);
}

template <std::size_t... at>
void replace(amqp::BasicProperties& own, const amqp::BasicProperties& given,
             std::index_sequence<at...>) {
  const auto one = [](auto& mine, const auto& other) {
    if (other) mine = other;
  };
  (one(boost::pfr::get<at>(own), boost::pfr::get<at>(given)), ...);
}

}  // namespace

std::string Identity::label() const {
  return vhost.empty() ? fmt::format("static shovel '{}'", name)
                       : fmt::format("shovel '{}' in vhost '{}'", name, vhost);
}

Forwarding::Forwarding(const Identity& shovel, const Definition& definition, const Uri& from,
                       const Uri& to)
    : shovel_(shovel),
      definition_(definition),
      trace_{{"shovelled-by", shovel.cluster},
             {"shovel-type", shovel.type()},
             {"shovel-name", shovel.name}},
      edits_properties_(definition.forward_headers || definition.timestamp_header ||
                        definition.properties != amqp::BasicProperties()) {
  if (!shovel.vhost.empty()) trace_.add("shovel-vhost", shovel.vhost);
  trace_.add("src-uri", from.redacted());
  trace_.add("dest-uri", to.redacted());
  add_to_trace(trace_, "src", definition.source);
  add_to_trace(trace_, "dest", definition.destination);
}

// AMQP 1.0 lets an intermediary change annotations, but not the bare message.
void Forwarding::annotate(Message& message, std::int64_t now_ms) const {
  std::string annotations;
  amqp10::Writer writer(annotations);
  const auto map = writer.begin_map();
  if (definition_.forward_headers) {
    writer.symbol("x-opt-shovelled-by").string(shovel_.cluster);
    writer.symbol("x-opt-shovel-type").string(shovel_.type());
    writer.symbol("x-opt-shovel-name").string(shovel_.name);
  }
  if (definition_.timestamp_header) writer.symbol("x-opt-shovelled-timestamp").i64(now_ms);
  writer.end(map);
  message.properties = amqp10::annotate_properties(message.properties, annotations);
  message.native = amqp10::annotate_native(message.native, annotations);
}

void Forwarding::apply(Message& message, std::chrono::system_clock::time_point now) const {
  const Endpoint& to = definition_.destination;
  if (to.queue || to.exchange) message.exchange = to.exchange.value_or("");
  if (to.queue || to.key) message.routing_key = to.queue ? *to.queue : *to.key;
  if (!edits_properties_) return;
  const std::int64_t now_ms = now.time_since_epoch() / std::chrono::milliseconds(1);
  if (to.address) return annotate(message, now_ms);
  // The slice would hide the new properties from AMQP 1.0 consumers.
  if (definition_.properties != amqp::BasicProperties()) message.native.clear();
  amqp::BasicProperties properties = amqp::decode_properties(message.properties).value();
  replace(properties, definition_.properties,
          std::make_index_sequence<boost::pfr::tuple_size_v<amqp::BasicProperties>>());
  if (!properties.headers && (definition_.forward_headers || definition_.timestamp_header))
    properties.headers.emplace();
  if (definition_.forward_headers) {
    const amqp::FieldValue* before = properties.headers->find("x-shovelled");
    const auto* known = before == nullptr ? nullptr : before->get_if<amqp::FieldArray>();
    amqp::FieldArray all = known == nullptr ? amqp::FieldArray() : *known;
    all.values.insert(all.values.begin(), trace_);
    properties.headers->set("x-shovelled", std::move(all));
  }
  if (definition_.timestamp_header) properties.headers->set("x-shovelled-timestamp", now_ms / 1000);
  const std::string original =
      std::exchange(message.properties, amqp::encode_properties(properties));
  constexpr std::size_t max_bytes = (128 << 10) - 20;  // in a frame of the usual size
  if (message.properties.size() <= max_bytes && amqp::scan_properties(message.properties)) return;
  // The destination would refuse the message for ever, so it goes without the shovel's headers.
  properties.headers = amqp::decode_properties(original).value().headers;
  message.properties = amqp::encode_properties(properties);
}

}  // namespace warren::shovel
