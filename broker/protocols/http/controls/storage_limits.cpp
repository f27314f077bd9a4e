// /api/warren/storage-limits: the stored bytes of the vhosts that have the limit max-stored-bytes.
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <span>
#include <utility>

#include "broker/catalog/controls/storage_limit.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/visibility.h"
#include "broker/service/reactor_context.h"
#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// Waits for two measurements, because the first may have begun before the request. After about two
// seconds, the caller shows the last one.
awaitable<void> measure_stored_bytes(service::StorageAccounts& accounts) {
  constexpr Milliseconds poll_interval{10};
  constexpr int max_polls = 200;
  const std::uint64_t wanted = accounts.measurements() + 2;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (int polls = 0; polls < max_polls && accounts.measurements() < wanted; ++polls) {
    accounts.request_measurement();
    timer.expires_after(poll_interval);
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
}

awaitable<Response> get_storage_limits(Context& context, Request request) {
  const auto node = context.service();
  const auto catalog = context.catalog();
  if (!node || !catalog)
    co_return refusal({ReplyCode::internal_error, "this node is still starting"});
  catalog::StorageLimits limits = catalog::storage_limits(*catalog);
  std::erase_if(limits, [&](const auto& limit) {
    return !may_see(*catalog, request, limit.first) ||
           (request.part.contains("vhost") && request.at("vhost") != limit.first);
  });
  if (!limits.empty()) co_await measure_stored_bytes(*node->storage_accounts());
  boost::json::array rows;
  for (const metrics::VhostStorage& storage : node->storage_accounts()->usage())
    if (limits.contains(storage.vhost))
      rows.push_back(boost::json::object{{"vhost", storage.vhost},
                                         {"stored_bytes", storage.stored_bytes},
                                         {"max_stored_bytes", storage.limit_bytes},
                                         {"full", storage.is_full}});
  co_return list_response(request, std::move(rows));
}

}  // namespace

std::span<const Route> storage_limit_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/storage-limits", get_storage_limits, Access::login},
      {"GET", "warren/storage-limits/:vhost", get_storage_limits, Access::visible_vhost},
  });
  return routes;
}

}  // namespace warren::http
