#include "broker/protocols/http/mqtt/topic_access.h"

#include "broker/config/settings.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/visibility.h"
#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::http {

TopicAccess::TopicAccess(const Context& context, const Request& request)
    : settings_(context.settings), request_(request), catalog_(context.catalog()) {
  permissions_.set(request.user.name, request.at("vhost"), catalog_->index());
}

boost::asio::awaitable<auth::Decision> TopicAccess::to_exchange(auth::Access access) const {
  if (request_.is_administrator()) co_return auth::Decision::allowed;
  co_return co_await may_access(*catalog_, request_, auth::Resource::exchange, access,
                                settings_.mqtt_exchange);
}

boost::asio::awaitable<auth::Decision> TopicAccess::to_topic(auth::Access access,
                                                             std::string topic) {
  const std::string vhost = request_.at("vhost");
  const std::string& exchange = settings_.mqtt_exchange;
  const catalog::ExchangeInfo* info = catalog_->exchange(vhost, exchange);
  if (request_.is_administrator() || (info != nullptr && info->type != "topic"))
    co_return auth::Decision::allowed;
  if (info == nullptr) co_return auth::Decision::refused;
  std::string key;
  mqtt::to_routing_key(topic, settings_.mqtt_sparkplug, key);
  if (request_.user.authorizer)
    co_return co_await evictable(
        request_.set_evictable,
        ask_authorizer(*request_.user.authorizer,
                       {vhost, auth::Resource::topic, access, exchange, key}));
  const Result<void> allowed = access == auth::Access::read
                                   ? permissions_.check_bind(*catalog_, exchange, key)
                                   : permissions_.check_publish(*catalog_, exchange, key, {});
  co_return auth::decision_of(allowed.has_value());
}

}  // namespace warren::http
