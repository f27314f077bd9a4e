#include "broker/migration/limits.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace warren::migration {

namespace {

constexpr auto limit_names =
    std::to_array<std::string_view>({"max-length", "max-length-bytes", "message-ttl", "expires"});
constexpr std::uint64_t unlimited = UINT64_MAX;

bool is_stream(const json::value& queue) {
  return text_at(member(queue, "arguments"), "x-queue-type") == "stream";
}

// Null if the listing does not include the policy.
const json::value& policy_of(const json::value& queue) {
  return member(queue, "effective_policy_definition");
}

std::uint64_t limit_in(const json::value& definition, std::string_view name) {
  return count_at(definition, name).value_or(unlimited);
}

std::uint64_t limit_of(const json::value& queue, std::string_view name, bool with_policy) {
  return std::min(limit_in(member(queue, "arguments"), "x-" + std::string(name)),
                  with_policy ? limit_in(policy_of(queue), name) : unlimited);
}

std::string type_of(const json::value& queue) {
  const std::string type = text_at(member(queue, "arguments"), "x-queue-type");
  return type.empty() ? text_at(queue, "type") : type;
}

// The policy takes precedence for a quorum queue, and the argument for a classic queue.
std::string overflow_of(const json::value& queue, const json::value& policy, Broker broker) {
  const std::string own = text_at(member(queue, "arguments"), "x-overflow");
  const std::string by_policy = text_at(policy, "overflow");
  const bool is_quorum = type_of(queue) == "quorum";
  const std::string& given = own.empty() || (!by_policy.empty() && is_quorum) ? by_policy : own;
  const bool is_unknown = given == "reject-publish-dlx" && is_quorum && broker == Broker::rabbitmq;
  return is_unknown ? "drop-head" : given;
}

bool rejects(const json::value& queue, const json::value& policy, Broker broker) {
  return overflow_of(queue, policy, broker).starts_with("reject-publish");
}

bool has_length(const json::value& queue) {
  return !is_stream(queue) && std::min(limit_of(queue, "max-length", true),
                                       limit_of(queue, "max-length-bytes", true)) != unlimited;
}

bool limit_alike(const json::value& a, const json::value& b) {
  const auto is_equal = [&](std::string_view field) {
    return member(a, field) == member(b, field);
  };
  return std::ranges::all_of(std::array{"vhost", "name", "pattern"}, is_equal) &&
         member(member(a, "definition"), "overflow") ==
             member(member(b, "definition"), "overflow") &&
         member(member(a, "definition"), "max-age") == member(member(b, "definition"), "max-age") &&
         std::ranges::all_of(limit_names, [&](std::string_view name) {
           return limit_in(member(a, "definition"), name) ==
                  limit_in(member(b, "definition"), name);
         });
}

}  // namespace

// A policy must have a definition, and this one has no effect.
json::object filling_policy_for(const std::string& pattern) {
  return {{"pattern", pattern},
          {"apply-to", "queues"},
          {"priority", INT32_MAX},
          {"definition", json::object{{"queue-version", 2}}}};
}

json::array policies_of(const json::value& definitions) {
  json::array all = items_of(member(definitions, "policies"));
  for (const json::value& parameter : items_of(member(definitions, "parameters")))
    if (text_at(parameter, "component") == "operator_policy")
      all.push_back(json::object{{"vhost", member(parameter, "vhost")},
                                 {"name", member(parameter, "name")},
                                 {"pattern", member(member(parameter, "value"), "pattern")},
                                 {"definition", member(member(parameter, "value"), "definition")}});
  return all;
}

Limits::Limits(const json::array& at_destination, const json::array& at_source, Broker destination)
    : destination_(destination) {
  for (const json::value& policy : at_destination) {
    if (text_at(policy, "name") == filling_policy)
      filling_ = Pattern::compile(text_at(policy, "pattern")).value_or(Pattern());
    if (std::ranges::none_of(at_source, [&](const auto& its) { return limit_alike(policy, its); }))
      own_.push_back({Pattern::compile(text_at(policy, "pattern")).value_or(Pattern()),
                      text_at(policy, "apply-to"), member(policy, "definition")});
  }
}

std::vector<json::value> Limits::definitions_for(const json::value& queue) const {
  const std::string of_type = is_stream(queue) ? "streams" : type_of(queue) + "_queues";
  std::vector<json::value> definitions;
  for (const auto& [pattern, to, definition] : own_)
    if ((to.empty() || to == "all" || to == "queues" || to == of_type) &&
        pattern.found_in(text_at(queue, "name")))
      definitions.push_back(definition);
  return definitions;
}

std::string_view Limits::stricter_by(const json::value& destination,
                                     const json::value& source) const {
  if (is_stream(destination) != is_stream(source)) return "type";
  if (!flag_at(destination, "durable") && flag_at(source, "durable")) return "durability";
  const bool with_policy = !policy_of(source).is_null();
  // If the effective policy is unknown, assume that every matching destination-only policy applies.
  const bool is_uncertain =
      is_filling(destination) || !with_policy || policy_of(destination).is_null();
  const auto unlisted = is_uncertain ? definitions_for(destination) : std::vector<json::value>();
  for (const std::string_view name : limit_names) {
    std::uint64_t limit = limit_of(destination, name, with_policy);
    for (const json::value& definition : unlisted)
      limit = std::min(limit, limit_in(definition, name));
    if (limit < limit_of(source, name, with_policy)) return name;
  }
  const auto makes_drop = [&](const json::value& definition) {
    return !member(definition, "overflow").is_null() &&
           !rejects(destination, definition, destination_);
  };
  const json::value& listed = policy_of(destination);
  const std::string overflow = overflow_of(destination, listed, destination_);
  const bool drops = std::ranges::any_of(unlisted, makes_drop) || overflow == "drop-head" ||
                     (overflow.empty() && !listed.is_null());
  // Judge the source by Warren's rules, under which the most queues reject instead of dropping.
  const bool source_keeps = rejects(source, policy_of(source), Broker::warren);
  return drops && has_length(destination) && source_keeps ? "overflow" : "";
}

bool Limits::is_filling(const json::value& queue) const {
  return filling_ && filling_->found_in(text_at(queue, "name"));
}

std::optional<Capacity> Limits::capacity_of(const json::value& destination) const {
  const json::value& policy = policy_of(destination);
  // A queue that drops its head does so as soon as the filling ends.
  const bool drops_head = !rejects(destination, policy, destination_);
  if (!has_length(destination) || (is_filling(destination) && !drops_head)) return std::nullopt;
  const bool has_exchange =
      !member(member(destination, "arguments"), "x-dead-letter-exchange").is_null() ||
      !member(policy, "dead-letter-exchange").is_null();
  return Capacity{
      limit_of(destination, "max-length", true), limit_of(destination, "max-length-bytes", true),
      has_exchange && overflow_of(destination, policy, destination_) == "reject-publish-dlx",
      drops_head};
}

bool Limits::may_shorten(const json::value& destination, const json::value& source,
                         Broker from) const {
  if (!is_stream(source) || destination_ == Broker::rabbitmq) return false;
  const auto age_of = [](const json::value& stream) {
    const std::string by_policy = text_at(policy_of(stream), "max-age");
    return by_policy.empty() ? text_at(member(stream, "arguments"), "x-max-age") : by_policy;
  };
  const std::string age = age_of(source);
  if (from == Broker::rabbitmq &&
      (!age.empty() || limit_of(source, "max-length-bytes", true) != unlimited))
    return true;
  const auto differs = [&](const std::string& other) { return !other.empty() && other != age; };
  return differs(age_of(destination)) ||
         std::ranges::any_of(definitions_for(destination), [&](const json::value& definition) {
           return differs(text_at(definition, "max-age"));
         });
}

}  // namespace warren::migration
