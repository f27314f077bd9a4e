#include "broker/catalog_group/redeclarations.h"

#include <algorithm>
#include <concepts>
#include <string_view>
#include <variant>
#include <vector>

#include "broker/catalog/account_ids.h"
#include "broker/catalog/changes.h"
#include "broker/catalog/commands/equivalence.h"
#include "broker/catalog/mqtt/mqtt_fences.h"
#include "broker/catalog/names.h"
#include "broker/catalog/policy/order_argument.h"
#include "broker/catalog/topics/guarded_topics.h"

namespace warren::catalog_group {

namespace {

// After a longer step, such as at the start, comparing two catalogs could hold the reactor.
constexpr std::uint64_t max_compared_entries = 4096;

// Objects are identified by hashes. A collision only sends a command through the log.
// This key stands for all objects that can be removed as a side effect of another removal.
constexpr std::uint64_t side_effects_key = 0;

std::uint64_t queue_key(QueueId queue) {
  return routing::hash_mix(queue.value, 1);
}

std::uint64_t exchange_key(std::string_view vhost, std::string_view name) {
  return catalog::hash_pair({vhost, name});
}

catalog::BindingKey binding_key(const catalog::Bind& bind,
                                const catalog::BindingArguments& arguments) {
  return {bind.vhost,       bind.source,      bind.kind,
          bind.destination, bind.routing_key, arguments.identity()};
}

// Checks that a command would succeed without a change, and lists the objects that this relies on.
class NoChangeCheck {
 public:
  explicit NoChangeCheck(const catalog::Snapshot& catalog) : catalog_(catalog) {}

  template <typename Command>
  bool operator()(const Command& command) {
    if constexpr (std::derived_from<Command, catalog::DeclareExchange>) {
      const catalog::ExchangeInfo* exchange = use_exchange(command.vhost, command.name);
      return exchange != nullptr && catalog::check_equivalent(*exchange, command).has_value();
    } else {
      return false;
    }
  }

  bool operator()(const catalog::DeclareQueue& declare) {
    const catalog::QueueInfo* queue = use_queue(declare.vhost, declare.name);
    if (queue == nullptr) return false;
    declared_ = queue->id;
    return catalog::check_equivalent(*queue, declare, catalog_.level()).has_value() &&
           catalog::check_same_order_key(*queue, declare, catalog_.level()).has_value();
  }

  bool operator()(const catalog::Bind& bind) {
    const catalog::BindingArguments arguments(bind.arguments, bind.arguments_octets);
    const catalog::BindingKey key = binding_key(bind, arguments);
    if (!catalog_.has_binding(key) || use_exchange(bind.vhost, bind.source) == nullptr)
      return false;
    keys_.push_back(catalog::ByBinding::hash(key));
    if ((bind.expects_no_source_topic && is_topic(bind.vhost, bind.source)) ||
        (bind.expects_no_destination_topic && is_topic(bind.vhost, bind.destination)))
      return false;
    if (bind.kind == catalog::DestinationKind::exchange)
      return use_exchange(bind.vhost, bind.destination) != nullptr;
    const catalog::QueueInfo* queue = use_queue(bind.vhost, bind.destination);
    return queue != nullptr &&
           (!queue->exclusive || queue->owned_by(bind.node, bind.incarnation, bind.owner));
  }

  bool operator()(const catalog::ChangeMqttSubscriptions& change) {
    if (const auto& author = change.author;
        author && (!catalog::is_same_vhost(catalog_, author->vhost, author->vhost_id) ||
                   catalog::is_fenced(catalog_, author->connection)))
      return false;
    const auto exists = [this](const catalog::Bind& bind) { return (*this)(bind); };
    return change.removed.empty() && !change.added.empty() &&
           (!change.queue || (*this)(*change.queue)) && std::ranges::all_of(change.added, exists);
  }

  const std::vector<std::uint64_t>& keys() const { return keys_; }
  QueueId declared() const { return declared_; }

 private:
  const catalog::ExchangeInfo* use_exchange(std::string_view vhost, std::string_view name) {
    const catalog::ExchangeInfo* exchange = name.empty() ? nullptr : catalog_.exchange(vhost, name);
    if (exchange == nullptr) return nullptr;
    keys_.push_back(exchange_key(vhost, name));
    if (exchange->auto_delete) keys_.push_back(side_effects_key);
    return exchange;
  }

  const catalog::QueueInfo* use_queue(std::string_view vhost, std::string_view name) {
    const catalog::QueueInfo* queue = catalog_.queue(vhost, name);
    if (queue == nullptr) return nullptr;
    keys_.push_back(queue_key(queue->id));
    if (name.ends_with(catalog::mqtt_shared_queue_suffix)) keys_.push_back(side_effects_key);
    return queue;
  }

  bool is_topic(std::string_view vhost, std::string_view exchange) const {
    return catalog::guarded_topic(catalog_, vhost, exchange).has_value();
  }

  const catalog::Snapshot& catalog_;
  std::vector<std::uint64_t> keys_;
  QueueId declared_;
};

template <typename Command, typename... Listed>
constexpr bool is_listed = (std::same_as<Command, Listed> || ...);

// Commands that remove no queue, exchange or binding, and that are common during a failover.
template <typename Command>
constexpr bool removes_nothing =
    std::derived_from<Command, catalog::DeclareExchange> ||
    is_listed<Command, catalog::DeclareQueue, catalog::Bind, catalog::DeclareRetainedStore,
              catalog::DeclareSuperStream, catalog::CreateTopic, catalog::ChangeMqttFences,
              catalog::ClaimClientId, catalog::ReleaseClientId, catalog::PutParameter,
              catalog::DeleteParameter, catalog::StartEpochs, catalog::DescribeNode,
              catalog::SettleGroup, catalog::RecordSizes>;

// Marks what a command may remove. A command that is not known here may remove anything.
struct RemovalMarker {
  template <typename Command>
  void operator()(const Command&) const {
    if constexpr (!removes_nothing<Command>) marks->mark_all(number);
  }
  void operator()(const catalog::DeleteQueue& deletion) const {
    if (deletion.queue) mark(queue_key(deletion.queue));
  }
  void operator()(const catalog::DeleteExchange& deletion) const {
    mark(exchange_key(deletion.vhost, deletion.name));
  }
  void operator()(const catalog::Unbind& unbind) const {
    const catalog::BindingArguments arguments(unbind.arguments, unbind.arguments_octets);
    mark(catalog::ByBinding::hash(binding_key(unbind, arguments)));
  }
  void operator()(const catalog::ChangeMqttSubscriptions& change) const {
    for (const catalog::Unbind& unbind : change.removed)
      (*this)(unbind);
  }
  void mark(std::uint64_t key) const {
    marks->mark(key, number);
    marks->mark(side_effects_key, number);
  }

  MarkedKeys<std::uint64_t>* marks;
  std::uint64_t number;
};

}  // namespace

std::optional<catalog::Outcome> Redeclarations::answer(const catalog::Command& command,
                                                       const catalog::Snapshot& catalog,
                                                       bool has_lease) const {
  if (!has_lease || catalog.index() < changed_.reached()) return std::nullopt;
  NoChangeCheck check(catalog);
  const auto is_in_doubt = [this](std::uint64_t key) {
    return changed_.is_marked(key) || removing_.is_marked(key);
  };
  if (!std::visit(check, static_cast<const catalog::CommandVariant&>(command)) ||
      std::ranges::any_of(check.keys(), is_in_doubt))
    return std::nullopt;
  return catalog::Outcome{.index = catalog.index(), .queue = check.declared()};
}

// An object that was deleted and created again between the two catalogs counts as changed.
void Redeclarations::on_catalog(const catalog::Snapshot& before, const catalog::Snapshot& after) {
  const CatalogIndex index = after.index();
  if (index.value > before.index().value + max_compared_entries) return changed_.mark_all(index);
  const catalog::Changes changes = catalog::changes_between(before, after);
  for (const auto& [was, queue] : changes.queues)
    if (queue != nullptr) changed_.mark(queue_key(queue->id), index);
  for (const auto& [was, exchange] : changes.exchanges)
    if (exchange != nullptr) changed_.mark(exchange_key(exchange->vhost, exchange->name), index);
  for (const auto& [was, binding] : changes.bindings)
    if (binding != nullptr) changed_.mark(catalog::ByBinding::hash(key_of(*binding)), index);
}

std::uint64_t Redeclarations::on_sent(const catalog::Command& command) {
  std::visit(RemovalMarker{&removing_, ++sent_},
             static_cast<const catalog::CommandVariant&>(command));
  return sent_;
}

// The leader has held the outcome until every lease holder had applied the command.
void Redeclarations::on_outcome(std::uint64_t number, const catalog::Outcome& outcome) {
  removing_.reach(number);
  on_floor(outcome.index);
}

}  // namespace warren::catalog_group
