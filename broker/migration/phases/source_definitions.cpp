#include "broker/migration/phases/source_definitions.h"

#include <algorithm>
#include <utility>

#include "broker/auth/well_known_logins.h"
#include "broker/migration/definition_filter.h"

namespace warren::migration {

namespace {

// A migration in the other direction may have left guest without its password. A rollback must not
// lock it out of the broker that it came from.
void omit_withheld_logins(json::array& users, const json::value& destination) {
  const auto is_withheld = [&](const json::value& user) {
    const std::string name = text_at(user, "name");
    return text_at(user, "password_hash").empty() &&
           std::ranges::any_of(items_of(member(destination, "users")), [&](const json::value& one) {
             return text_at(one, "name") == name &&
                    auth::is_well_known_login(name, text_at(one, "password_hash"),
                                              text_at(one, "hashing_algorithm"));
           });
  };
  users.erase(std::remove_if(users.begin(), users.end(), is_withheld), users.end());
}

// It publishes the broker's own events, log or trace.
bool is_event_exchange(const QueueName& exchange) {
  return exchange.second.starts_with("amq.rabbitmq.");
}

}  // namespace

SourceDefinitions::SourceDefinitions(Components& parts)
    : parts_(parts),
      destination_queues_(by_name(member(parts.destination.definitions, "queues"))) {}

Outcome<> SourceDefinitions::load(const json::value& definitions) {
  json::value moving = movable(definitions, parts_.plan.from.vhost);
  omit_withheld_logins(moving.get_object()["users"].get_array(), parts_.destination.definitions);
  parts_.loss_check.load_definitions(moving);
  parts_.handover.take_parameters(moving.get_object());
  for (const std::string& warning : exchange_warnings(moving))
    parts_.warn_once(warning);
  for (const std::string& warning : topic_warnings(moving, parts_.destination))
    parts_.warn_once(warning);
  if (parts_.destination.is_rabbitmq()) moving.get_object()["warren_topics"].emplace_array();
  if (parts_.from_rabbitmq) parts_.sessions.load_definitions(moving);
  event_queues_ = queues_behind(items_of(member(moving, "bindings")), is_event_exchange);
  const std::set<QueueName> known = std::exchange(defined_, {});
  for (const auto& [name, queue] : by_name(member(moving, "queues"))) {
    defined_.insert(name);
    if (known.contains(name)) continue;
    if (text_at(member(queue, "arguments"), "x-queue-type") == "stream") {
      if (auto saved = init_stream_position(queue); !saved) return saved;
    } else if (flag_at(queue, "auto_delete")) {
      auto_delete_.insert(name);
    } else if (name.second.starts_with("amq.") && flag_at(queue, "durable")) {
      parts_.report_omission(
          title_of("queues", queue) +
          " has a server-generated name, which the destination does not accept; its "
          "messages stay at the source");
    }
  }
  return parts_.definition_sync.set_definitions(std::move(moving.get_object()));
}

Outcome<> SourceDefinitions::reload() {
  parts_.transfer.disconnect_idle();
  const auto definitions = export_definitions(parts_.plan.source);
  return definitions ? load(*definitions) : without_value(definitions);
}

// If the stream already exists at the destination, the source's stream may be a copy of it. The
// messages that both have are then skipped.
Outcome<> SourceDefinitions::init_stream_position(const json::value& definition) {
  const Queue stream = Queue::of(definition);
  const bool existed =
      !destination_queues_.try_emplace({stream.vhost, stream.name}, definition).second;
  const StreamPosition known = parts_.checkpoint.stream_position(stream).value_or(StreamPosition());
  if (existed && (known.is_new || known.next > 0 || known.sent > 0 || known.copy.id != 0))
    return {};
  // A position saved at the source refers to an earlier stream of this name, and would make a
  // reverse migration skip messages of the new one.
  if (!existed && parts_.reverse_checkpoint.stream_position(stream))
    if (auto forgotten = parts_.reverse_checkpoint.set(stream, {}); !forgotten) return forgotten;
  const StreamPosition reverse =
      parts_.reverse_checkpoint.stream_position(stream).value_or(StreamPosition());
  StreamPosition position{.next = reverse.shared, .is_new = !existed};
  position.copy.start = reverse.shared;
  if (reverse.shared > 0) position.copy.map = reverse.copy.map.inverse();
  return parts_.checkpoint.set(stream, position);
}

}  // namespace warren::migration
