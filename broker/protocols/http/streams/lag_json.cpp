#include "broker/protocols/http/streams/lag_json.h"

#include <boost/json/value_to.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"

namespace warren::http {

namespace {

boost::json::value offset_or_null(std::optional<std::uint64_t> value) {
  return value ? boost::json::value(*value) : boost::json::value();
}

}  // namespace

void put_consumer_lag(boost::json::object& out, const inspect::ConsumerLag& lag) {
  out["offset"] = offset_or_null(lag.offset);
  out["offset_lag"] = offset_or_null(lag.records);
  out["behind"] = lag.is_behind;
}

void put_stream_bounds(boost::json::object& out, std::uint64_t first, std::uint64_t end) {
  out["first_offset"] = first < end ? boost::json::value(first) : boost::json::value();
  out["last_offset"] = first < end ? boost::json::value(end - 1) : boost::json::value();
}

void put_stream_offsets(boost::json::object& out, const inspect::QueueLog& log) {
  put_stream_bounds(out, log.first, log.end);
  out["max_offset_lag"] = log.lag;
  out["behind"] = log.is_behind;
}

boost::asio::awaitable<void> add_offset_lags(inspect::Inspector& inspector, const Request& request,
                                             boost::json::array& rows) {
  if (rows.empty()) co_return;
  inspect::Scope scope(request.at("vhost"));
  scope.queue = request.at("queue");
  scope.log_detail = inspect::LogDetail::bounds;
  auto states = co_await collect<inspect::LogState>(inspector, scope);
  if (states.empty()) co_return;
  inspect::LogState& state = states.front();
  for (const boost::json::value& row : rows) {
    const bool is_tracked = json_util::at(row, "stored").is_null();
    state.offsets.push_back(
        {json_util::text_at(row, "consumer"), is_tracked,
         boost::json::value_to<std::uint64_t>(row.at(is_tracked ? "offset" : "stored"))});
  }
  const std::vector<bool> connected = state.connected_offsets();
  for (std::size_t i = 0; i < rows.size(); ++i) {
    boost::json::object& out = rows[i].get_object();
    const std::uint64_t lag = state.lag_from(state.offsets[i].next());
    out["offset_lag"] = lag;
    out["connected"] = static_cast<bool>(connected[i]);
    out["behind"] = !connected[i] && state.is_behind(lag);
  }
}

}  // namespace warren::http
