// Counts with their rates and samples, as RabbitMQ's management API shows them, and the parameters
// that ask for them. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/inspect/scope.h"
#include "broker/metrics/counts.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

struct Stats {
  // `objects`: how many are asked for. Errors: 400, too many samples.
  static std::expected<Stats, Response> of(const Request& request, std::uint64_t wall_ms,
                                           std::size_t objects = 1);

  bool on = true;              // ?disable_stats=true turns them off
  bool queue_totals = false;   // ?enable_queue_totals=true: the lengths of queues all the same
  inspect::Sampling sampling;  // only of now where they are off
};

// {"rate": …}, with "samples", "avg" and "avg_rate" where these are asked for.
boost::json::object details_json(const std::function<std::uint64_t(std::size_t moment)>& value_at,
                                 const metrics::Moments& moments);

// As `name` and `name_details`.
template <typename Kind>
void put_count(boost::json::object& into, std::string_view name,
               const metrics::Reading<Kind>& reading, Kind kind, const metrics::Moments& moments) {
  into[name] = reading.at(kind);
  into[std::string(name) + "_details"] =
      details_json([&](std::size_t moment) { return reading.at(kind, moment); }, moments);
}
// The same of something that RabbitMQ has and Warren has not, but that tools insist on.
void put_zero(boost::json::object& into, std::string_view name, const metrics::Moments& moments);

// Each as `message_stats`, which is absent until something was counted.
void put_client_flow(boost::json::object& into, const metrics::Reading<metrics::Flow>& flow,
                     const metrics::Moments& moments);
void put_queue_flow(boost::json::object& into, const metrics::Reading<metrics::Flow>& flow,
                    const metrics::Moments& moments);
void put_exchange_flow(boost::json::object& into, const metrics::Reading<metrics::Flow>& flow,
                       const metrics::Moments& moments);

void put_churn(boost::json::object& into, const metrics::Reading<metrics::Churn>& churn,
               const metrics::Moments& moments);
void put_octets(boost::json::object& into, const metrics::Reading<metrics::Octets>& octets,
                const metrics::Moments& moments);

// messages, messages_ready and messages_unacknowledged, of a queue or a vhost.
void put_lengths(boost::json::object& into, const auto& row) {
  into["messages"] =
      row.messages_ready + row.messages_unacknowledged + row.messages_delayed + row.messages_dlx;
  into["messages_ready"] = row.messages_ready;
  into["messages_unacknowledged"] = row.messages_unacknowledged;
}
void put_length_details(boost::json::object& into, const metrics::Reading<metrics::Length>& lengths,
                        const metrics::Moments& moments);

// What RabbitMQ tells of the Erlang process behind a queue, a connection or a channel: all 0.
void put_process(boost::json::object& into, const metrics::Moments& moments);

}  // namespace warren::http
