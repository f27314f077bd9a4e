#include "broker/federation/exchange/upstream_names.h"

#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/base/utf8.h"
#include "broker/routing/hop_limit.h"

namespace warren::federation {

namespace {

constexpr const char* internal_purpose_argument = "x-internal-purpose";
// A new link tries the names in turn, with a few round trips for each.
constexpr int max_namesakes = 1000;

std::string with_number(std::string_view name, int number) {
  return number == 1 ? std::string(name) : fmt::format("{}~{}", name, number);
}

// The inverse of with_number().
std::pair<std::string_view, int> split_number(std::string_view known_as) {
  const std::string_view name = known_as.substr(0, known_as.rfind('~'));
  int number = 0;
  if (name.empty() || name == known_as) return {known_as, 1};
  std::from_chars(known_as.data() + name.size() + 1, known_as.data() + known_as.size(), number);
  if (number < 2 || number > max_namesakes || with_number(name, number) != known_as)
    return {known_as, 1};
  return {name, number};
}

std::string upstream_queue_name(const ExchangeSite& upstream, const ExchangeSite& downstream,
                                std::string_view known_as) {
  std::string name = fmt::format("federation: {} -> {}", upstream.exchange, known_as);
  if (downstream.vhost != upstream.vhost)
    return fmt::format("{}:{}:{}", name, downstream.vhost, downstream.exchange);
  if (downstream.exchange != upstream.exchange)
    return fmt::format("{}:{}", name, downstream.exchange);
  return name;
}

}  // namespace

UpstreamNames::UpstreamNames(ExchangeSite upstream, ExchangeSite downstream,
                             std::string_view known_as)
    : upstream_(std::move(upstream)),
      downstream_(std::move(downstream)),
      known_as_(known_as.empty() ? downstream_.cluster : known_as),
      queue_(upstream_queue_name(upstream_, downstream_, known_as_)) {}

shovel::Outcome<UpstreamNames> UpstreamNames::of(ExchangeSite upstream, ExchangeSite downstream,
                                                 std::string_view known_as) {
  UpstreamNames names(std::move(upstream), std::move(downstream), known_as);
  const std::string longest = names.exchange(Letter::a);
  if (longest.size() <= amqp::short_string_limit) return names;
  return shovel::fault(
      "the link's name at the upstream, '{}', has {} bytes, but AMQP allows {}. Use a shorter name "
      "for the exchange, the vhost or the cluster",
      longest, longest.size(), amqp::short_string_limit);
}

shovel::Outcome<UpstreamNames> UpstreamNames::next() const {
  const auto [name, number] = split_number(known_as_);
  if (number == max_namesakes)
    return shovel::fault(
        "{} other clusters of this name have queues at the upstream. Give this cluster another "
        "name with 'warrenctl set_cluster_name'",
        max_namesakes);
  return of(upstream_, downstream_, with_number(name, number + 1));
}

std::optional<UpstreamNames> UpstreamNames::previous() const {
  const auto [name, number] = split_number(known_as_);
  if (number == 1) return std::nullopt;
  return UpstreamNames(upstream_, downstream_, with_number(name, number - 1));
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
                       {routing::downstream_name_argument, downstream_label(settings.max_hops)},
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

// This is the only argument that brokers compare. Its value needs the write permission, so it
// begins like the link's other names.
amqp::ExchangeDeclare UpstreamNames::claim_declaration() const {
  const std::string owner = " " + downstream_.id;
  amqp::ExchangeDeclare declare = fanout_declaration(Letter::a);
  declare.exchange = claim();
  declare.arguments.add(
      "alternate-exchange",
      std::string(utf8_prefix(queue_, amqp::short_string_limit - owner.size())) + owner);
  return declare;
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
