#include "broker/federation/exchange/upstream_names.h"

#include <fmt/format.h>

#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/routing/hop_limit.h"

namespace warren::federation {

namespace {

constexpr const char* internal_purpose_argument = "x-internal-purpose";

std::string upstream_queue_name(const ExchangeSite& upstream, const ExchangeSite& downstream) {
  std::string name = fmt::format("federation: {} -> {}", upstream.exchange, downstream.cluster);
  if (downstream.vhost != upstream.vhost)
    return fmt::format("{}:{}:{}", name, downstream.vhost, downstream.exchange);
  if (downstream.exchange != upstream.exchange)
    return fmt::format("{}:{}", name, downstream.exchange);
  return name;
}

}  // namespace

UpstreamNames::UpstreamNames(ExchangeSite upstream, ExchangeSite downstream)
    : upstream_(std::move(upstream)),
      downstream_(std::move(downstream)),
      queue_(upstream_queue_name(upstream_, downstream_)) {}

shovel::Outcome<UpstreamNames> UpstreamNames::of(ExchangeSite upstream, ExchangeSite downstream) {
  UpstreamNames names(std::move(upstream), std::move(downstream));
  const std::string longest = names.exchange(Letter::a);
  if (longest.size() <= amqp::short_string_limit) return names;
  return shovel::fault(
      "the link's name at the upstream, '{}', has {} bytes, but AMQP allows {}. Use a shorter name "
      "for the exchange, the vhost or the cluster",
      longest, longest.size(), amqp::short_string_limit);
}

std::string UpstreamNames::exchange(Letter letter) const {
  return fmt::format("{} {}", queue_, static_cast<char>(letter));
}

amqp::QueueDeclare UpstreamNames::queue_declaration(const Upstream& settings) const {
  amqp::QueueDeclare declare{.queue = queue_, .durable = true};
  if (settings.expires_ms) declare.arguments.add("x-expires", *settings.expires_ms);
  if (settings.message_ttl_ms) declare.arguments.add("x-message-ttl", *settings.message_ttl_ms);
  declare.arguments.add(internal_purpose_argument, "federation");
  declare.arguments.add("x-queue-type", settings.queue_type);
  return declare;
}

amqp::ExchangeDeclare UpstreamNames::exchange_declaration(Letter letter,
                                                          const Upstream& settings) const {
  amqp::ExchangeDeclare declare = fanout_declaration(letter);
  declare.type = "x-federation-upstream";
  declare.arguments = {{routing::max_hops_argument, std::int64_t{settings.max_hops}},
                       {routing::downstream_name_argument, downstream_.cluster},
                       {routing::downstream_vhost_argument, downstream_.vhost},
                       {internal_purpose_argument, "federation"}};
  return declare;
}

amqp::ExchangeDeclare UpstreamNames::fanout_declaration(Letter letter) const {
  return {.exchange = exchange(letter),
          .type = "fanout",
          .durable = true,
          .auto_delete = true,
          .internal = true,
          .arguments = {{internal_purpose_argument, "federation"}}};
}

amqp::ExchangeDeclare UpstreamNames::source_declaration(const Declaration& downstream) const {
  return {.exchange = upstream_.exchange,
          .type = downstream.type,
          .durable = downstream.durable,
          .auto_delete = downstream.auto_delete,
          .arguments =
              amqp::decode_table_fields(downstream.arguments_octets).value_or(amqp::FieldTable())};
}

}  // namespace warren::federation
