#include "broker/federation/exchange/upstream_binding.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/catalog/subscriber_arguments.h"

namespace warren::federation {

namespace {

constexpr std::string_view bound_from_argument = "x-bound-from";

// Returns nothing unless a link has written the value.
std::optional<std::int64_t> hops_of_last_link(const amqp::FieldValue& bound_from) {
  const auto* links = bound_from.get_if<amqp::FieldArray>();
  if (links == nullptr || links->values.empty()) return std::nullopt;
  const auto* last = links->values.front().get_if<amqp::FieldTable>();
  return last == nullptr ? std::nullopt : last->as_integer("hops");
}

bool was_bound_at(const amqp::FieldArray& links, const ExchangeSite& site) {
  return std::ranges::any_of(links.values, [&](const amqp::FieldValue& value) {
    const auto* link = value.get_if<amqp::FieldTable>();
    return link != nullptr && link->as_string("cluster-name") == site.id_or_name() &&
           link->as_string("vhost") == site.vhost;
  });
}

}  // namespace

UpstreamBinding UpstreamBinding::of(std::string_view routing_key, std::string_view arguments) {
  UpstreamBinding binding{std::string(routing_key), {}};
  if (arguments.empty()) return binding;
  amqp::FieldTable table = amqp::decode_table_fields(arguments).value_or(amqp::FieldTable());
  // No message has the header x-bound-from, which this mode would demand. The wider binding lets
  // more messages cross, and the downstream's own binding then selects among them.
  if (table.as_string("x-match") == "all-with-x") table.set("x-match", "all");
  // An upstream would ignore a binding that names a subscriber which it does not have.
  std::multimap<std::string_view, const amqp::FieldValue*> sorted;
  for (const auto& [name, value] : table.fields())
    if (!catalog::describes_subscriber(name) &&
        (name != bound_from_argument || hops_of_last_link(value)))
      sorted.emplace(name, &value);
  for (const auto& [name, value] : sorted) {
    amqp::WireWriter<std::string>(binding.arguments).short_string(name);
    amqp::write_value(binding.arguments, *value);
  }
  return binding;
}

std::optional<amqp::FieldTable> UpstreamBinding::arguments_for(const UpstreamNames& names,
                                                               Letter letter,
                                                               std::uint32_t max_hops) const {
  amqp::FieldTable table = amqp::decode_table_fields(arguments).value_or(amqp::FieldTable());
  amqp::FieldArray links;
  std::int64_t hops = max_hops;
  if (const amqp::FieldValue* earlier = table.find(bound_from_argument)) {
    const std::int64_t earlier_hops = hops_of_last_link(*earlier).value_or(0);
    if (earlier_hops <= 1) return std::nullopt;
    links = *earlier->get_if<amqp::FieldArray>();
    if (was_bound_at(links, names.upstream())) return std::nullopt;
    hops = std::min(hops, earlier_hops - 1);
  }
  const ExchangeSite& here = names.downstream();
  links.values.insert(
      links.values.begin(),
      amqp::FieldTable{{"cluster-name", names.downstream_label(max_hops)},
                       {"vhost", here.vhost},
                       {"exchange", fmt::format("{}:{} {}", here.vhost, here.exchange,
                                                static_cast<char>(letter))},
                       {"hops", static_cast<std::int16_t>(hops)}});
  table.set(bound_from_argument, std::move(links));
  return table;
}

}  // namespace warren::federation
