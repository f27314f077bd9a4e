#include "broker/service/publish/router.h"

#include <fmt/format.h>
#include "broker/base/mqtt_slice.h"
#include "broker/catalog/names.h"
#include "broker/service/publish/direct_enqueue.h"
#include "broker/service/publish/extension_headers.h"
#include "broker/service/publish/message_headers.h"
#include "broker/service/publish/prepared.h"
#include "broker/service/publish/publisher_sequence.h"

namespace warren::service {

namespace {

std::unexpected<Error> refuse_for_header(const Client& client, const Error& error) {
  report_header_refusal(client, error.text);
  return std::unexpected(error);
}

}  // namespace

Result<void> Router::route(const Message& message, bool has_body) {
  Login& login = client_.login();
  const catalog::Snapshot& catalog = client_.context().catalog();
  if (const auto placement = DirectEnqueue::of(message.properties)) {
    Result<std::vector<QueueId>> queues = placement->route(message, login);
    if (!queues) return std::unexpected(queues.error());
    found_ = *std::move(queues);
    queue_name_.reset();
    to_ = {.found = !found_.empty()};
    sort_into_groups(catalog);
    return {};
  }
  if (auto allowed = login.may(Access::write, Resource::exchange, message.exchange); !allowed)
    return allowed;
  const Result<std::vector<std::string>> keys = extra_routing_keys(message.properties);
  const auto cc_keys = keys ? std::span(*keys) : std::span<const std::string>();
  Result<queue::Preparation> preparation;
  if (message.properties.has_preparation) [[unlikely]]
    preparation = preparation_of(message.properties, has_body, catalog.level());
  to_.preparation = preparation.value_or(queue::Preparation());
  if (auto found = find_queues(catalog, message, cc_keys); !found) return found;
  if (message.properties.reply_to == peers::reply_queue)
    return fail(ReplyCode::precondition_failed, "fast reply consumer does not exist");
  if (auto ttl = ttl_of(message.properties); !ttl) return std::unexpected(ttl.error());
  if (!keys) return std::unexpected(keys.error());
  if (auto allowed = login.permissions().check_publish(catalog, message.exchange,
                                                       message.routing_key, cc_keys);
      !allowed)
    return allowed;
  to_.replies.clear();
  if (message.exchange.empty()) {
    if (auto address = peers::address_of(message.routing_key)) to_.replies.push_back(*address);
    for (const std::string& key : cc_keys)
      if (auto address = peers::address_of(key)) to_.replies.push_back(*address);
  }
  if (message.properties.has_preparation) [[unlikely]]
    if (auto good = check_preparation(preparation); !good) return good;
  if (auto good = check_properties(message.properties); !good) return good;
  const Result<Delay> delay = delay_of(message, catalog, login.vhost());
  if (!delay) return refuse_for_header(client_, delay.error());
  to_.delay = *delay;
  to_.found = reaches_queue_ || is_filtered_ || !to_.replies.empty();
  stats_.routed(message, to_.found);
  return {};
}

Result<void> Router::find_queues(const catalog::Snapshot& catalog, const Message& message,
                                 std::span<const std::string> cc_keys) {
  const bool by_name = message.exchange.empty() && cc_keys.empty();
  is_filtered_ = false;
  if (by_name && index_ == catalog.index() && queue_name_ == message.routing_key) return {};
  ReactorContext& context = client_.context();
  const std::string& vhost = client_.login().vhost();
  const MessageHeaders headers(message.properties);
  routing::Message routed{message.routing_key, &headers, cc_keys,
                          context.draw(),      false,    context.definitions().self()};
  if (!message.native.empty())
    if (const auto slice = read_mqtt_slice(message.native)) routed.mqtt_topic = slice->topic;
  found_.clear();
  switch (catalog.route(vhost, message.exchange, routed, found_)) {
    case catalog::RouteResult::routed:
      break;
    case catalog::RouteResult::no_exchange:
      return std::unexpected(catalog::not_found_exchange(message.exchange, vhost));
    case catalog::RouteResult::internal:
      return std::unexpected(catalog::internal_exchange_refused(message.exchange, vhost));
  }
  is_filtered_ = apply_filters(catalog, message);
  if (by_name)
    queue_name_ = message.routing_key;
  else
    queue_name_.reset();
  if (index_ != catalog.index() || found_ != queues_) sort_into_groups(catalog);
  return {};
}

// A message that names a subscription's queue itself is not filtered. Neither is a decision without
// a body, which need not repeat the properties of its prepared message.
bool Router::apply_filters(const catalog::Snapshot& catalog, const Message& message) {
  if (catalog.subscription_filters().empty() || message.exchange.empty()) return false;
  if (to_.preparation.only_decides()) return false;
  const ReactorContext& context = client_.context();
  return catalog::apply_subscription_filters(
      catalog, {message.raw_properties, message.native, context.reactor().wall_ms()}, found_,
      {context.definitions().self(), client_.key(), client_id_});
}

// A batch keeps the order of its commands only within a group, and a queue may have moved. So the
// messages that were routed with another catalog leave first.
void Router::sort_into_groups(const catalog::Snapshot& catalog) {
  if (index_ && index_ != catalog.index()) client_.batch().flush();
  index_ = catalog.index();
  queues_.swap(found_);
  stats_.aim_at(queues_);
  reaches_queue_ = false;
  to_.groups.clear();
  for (QueueId id : queues_) {
    const catalog::QueueInfo* queue = catalog.queue(id);
    reaches_queue_ |= queue == nullptr || !queue->hidden();
    if (queue != nullptr) to_.add(queue->group, id);
  }
}

Result<void> Router::check_preparation(const Result<queue::Preparation>& preparation) {
  if (!preparation) return refuse_for_header(client_, preparation.error());
  if (preparation->is_certain() && !to_.replies.empty())
    return refuse_for_header(client_,
                             {ReplyCode::precondition_failed, "a direct reply cannot be prepared"});
  // The queue's query needs the permission that the publisher would need to send it.
  if (preparation->asks) return client_.login().may(Access::write, Resource::exchange, "");
  return {};
}

Result<void> Router::check_properties(const amqp::PropertyScan& properties) {
  const auth::Identity& user = client_.login().user();
  if (properties.user_id && *properties.user_id != user.name && !user.has_tag("impersonator"))
    return fail(ReplyCode::precondition_failed,
                fmt::format("user_id property set to '{}' but authenticated user was '{}'",
                            *properties.user_id, user.name));
  if (const auto mode = properties.delivery_mode; mode && (*mode < 1 || *mode > 2))
    return fail(ReplyCode::precondition_failed,
                fmt::format("invalid message: {{delivery_mode_unknown,{}}}", *mode));
  if (auto sequence = sequence_of(properties); !sequence)
    return refuse_for_header(client_, sequence.error());
  return {};
}

void Router::rest() {
  index_ = {};
  stats_.rest();
  queue_name_.reset();
  queues_ = std::vector<QueueId>();
  found_ = std::vector<QueueId>();
  to_.groups.clear();
  to_.groups.shrink_to_fit();
}

}  // namespace warren::service
