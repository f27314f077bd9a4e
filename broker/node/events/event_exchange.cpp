#include "broker/node/events/event_exchange.h"

#include <map>
#include <mutex>
#include <utility>

#include "broker/catalog/catalog.h"
#include "broker/catalog/system_exchanges.h"
#include "broker/json/fields.h"
#include "broker/node/events/command_events.h"
#include "broker/node/events/event_message.h"
#include "broker/protocols/http/definitions/definition_events.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/actor.h"

namespace warren {

namespace {

// An estimate of what the older snapshot keeps alive, if all policies are in the changed vhost.
std::size_t retained_bytes(const catalog::Snapshot& before, const catalog::Snapshot& after) {
  constexpr std::size_t of_tables = 4096, of_policy = 256;
  if (before.policies() == after.policies()) return of_tables;
  return of_tables + of_policy * before.policies()->size();
}

}  // namespace

// The actors of the commands that this node has submitted and not yet answered.
struct EventExchange::PendingActions {
  std::mutex mutex;
  std::multimap<std::string, service::Actor> actors;  // by action, the earliest first
};

EventExchange::EventExchange(const cluster::NodeStatus& status, runtime::Reactor& worker,
                             std::string node, std::string vhost)
    : status_(status),
      worker_(worker),
      node_(std::move(node)),
      vhost_(std::move(vhost)),
      pending_(std::make_shared<PendingActions>()) {}

void EventExchange::start(service::ReactorContext& context) {
  log_ = &context.events();
  publisher_ = std::make_unique<service::SystemPublisher>(
      context, vhost_, std::string(catalog::event_exchange), log_->drops().events);
  is_started_ = true;
  log_->subscribe(this);
}

void EventExchange::stop() {
  if (is_started_.exchange(false)) log_->subscribe(nullptr);
}

bool EventExchange::is_enabled() const {
  return is_started_ && status_.catalog()->exchange(vhost_, catalog::event_exchange) != nullptr;
}

void EventExchange::on_event(const service::Event& event, std::uint64_t wall_ms) {
  service::SystemMessage message = event_message(http::event_json(event), node_, wall_ms);
  const std::size_t bytes = message.bytes();
  post_within_backlog(bytes, [this, message = std::move(message)]() mutable {
    publisher_->publish(std::move(message));
  });
}

std::shared_ptr<const void> EventExchange::attribute(const std::string& action,
                                                     const service::Actor& actor) {
  const std::lock_guard lock(pending_->mutex);
  const auto entry = pending_->actors.emplace(action, actor);
  return {&*entry, [pending = pending_, entry](const void*) {
            const std::lock_guard erasing(pending->mutex);
            pending->actors.erase(entry);
          }};
}

service::Actor EventExchange::actor_of(const catalog::Command& command) const {
  const std::string action = service::action_of(command);
  const std::lock_guard lock(pending_->mutex);
  const auto [first, end] = pending_->actors.equal_range(action);
  return first == end ? service::Actor() : first->second;
}

void EventExchange::on_applied(const catalog::Command& command,
                               std::shared_ptr<const catalog::Snapshot> before,
                               std::shared_ptr<const catalog::Snapshot> after) {
  const std::size_t bytes = retained_bytes(*before, *after);
  post_within_backlog(bytes, [this, actor = actor_of(command), wall_ms = worker_.wall_ms(),
                              before = std::move(before), after = std::move(after)] {
    CommandEvents all = command_events(*before, *after);
    log_->drops().events += all.omitted;
    for (boost::json::object& event : all.events) {
      event["user_who_performed_action"] = actor.user;
      if (event["event"] == "queue.created")
        event["owner_pid"] = json_util::flag_at(event, "exclusive") ? actor.connection : "";
      publisher_->publish(event_message(event, node_, wall_ms));
    }
  });
}

// The log's readers compare catalogs. One that the reactors report may cover both the creation and
// the deletion of an object.
void EventExchange::on_any_command(const catalog::Catalog& after) {
  if (is_started_ && log_->is_read()) log_->on_catalog(after.snapshot(), worker_.wall_ms());
}

void EventExchange::post_within_backlog(std::size_t bytes, runtime::Task task) {
  if (waiting_bytes_ >= backlog_bytes) {
    ++log_->drops().events;
    return;
  }
  waiting_bytes_ += bytes;
  worker_.post([this, bytes, task = std::move(task)]() mutable {
    task();
    waiting_bytes_ -= bytes;
  });
}

}  // namespace warren
