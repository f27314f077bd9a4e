#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

// RabbitMQ's counters, with the response code that each counts.
constexpr auto stream_error_names = std::to_array<std::pair<std::size_t, std::string_view>>({
    {2, "rabbitmq_global_stream_error_stream_does_not_exist_total"},
    {3, "rabbitmq_global_stream_error_subscription_id_already_exists_total"},
    {4, "rabbitmq_global_stream_error_subscription_id_does_not_exist_total"},
    {5, "rabbitmq_global_stream_error_stream_already_exists_total"},
    {6, "rabbitmq_global_stream_error_stream_not_available_total"},
    {7, "rabbitmq_global_stream_error_sasl_mechanism_not_supported_total"},
    {8, "rabbitmq_global_stream_error_authentication_failure_total"},
    {9, "rabbitmq_global_stream_error_sasl_error_total"},
    {10, "rabbitmq_global_stream_error_sasl_challenge_total"},
    {11, "rabbitmq_global_stream_error_sasl_authentication_failure_loopback_total"},
    {12, "rabbitmq_global_stream_error_vhost_access_failure_total"},
    {13, "rabbitmq_global_stream_error_unknown_frame_total"},
    {14, "rabbitmq_global_stream_error_frame_too_large_total"},
    {15, "rabbitmq_global_stream_error_internal_error_total"},
    {16, "rabbitmq_global_stream_error_access_refused_total"},
    {17, "rabbitmq_global_stream_error_precondition_failed_total"},
    {18, "rabbitmq_global_stream_error_publisher_does_not_exist_total"},
});

void add_stream_errors(Page& page, const metrics::Totals& totals) {
  for (const auto& [code, name] : stream_error_names)
    page.add_samples({name, Type::counter, "Responses of the stream protocol with this code"},
                     [count = totals.stream_errors[code]](Text& text) {
                       text.label("protocol", "stream").sample(static_cast<double>(count));
                     });
}

// If some lag is unknown, the highest known one is still a lower bound, but 0 would be misleading.
void add_highest_lag(Page& page, const Metric& metric, const std::vector<StreamLag>& streams,
                     bool is_complete) {
  if (page.scrape().lists_objects())
    return page.add_rows(metric, streams.size(), [&streams](Text& text, std::size_t row) {
      text.label("vhost", streams[row].vhost)
          .label("queue", streams[row].queue)
          .sample(static_cast<double>(streams[row].records));
    });
  std::uint64_t highest = 0;
  for (const StreamLag& stream : streams)
    highest = std::max(highest, stream.records);
  if (is_complete || highest > 0) page.add(metric, static_cast<double>(highest));
}

// Without rows there is one sample of 0, as for stuck consumers.
void add_streams_behind(Page& page, const std::vector<inspect::LogLag>& behind) {
  page.add({"warren_streams_behind", Type::gauge, "Streams that have a consumer which is behind"},
           static_cast<double>(behind.size()));
  page.add_rows({"warren_stream_behind_records", Type::gauge,
                 "Lag of the consumer that is furthest behind, for the ten worst streams"},
                std::clamp<std::size_t>(behind.size(), 1, max_named_queues),
                [&behind](Text& text, std::size_t row) {
                  const inspect::LogLag lag = behind.empty() ? inspect::LogLag() : behind[row];
                  text.label("vhost", lag.vhost)
                      .label("queue", lag.queue)
                      .label("consumer", lag.name)
                      .sample(static_cast<double>(lag.records));
                });
}

}  // namespace

void add_stream_families(Page& page, const Readings& readings) {
  const StreamReadings& streams = readings.streams;
  if (page.begin_family("stream_consumer_metrics")) {
    add_highest_lag(page,
                    {"rabbitmq_stream_consumer_max_offset_lag", Type::gauge,
                     "Highest lag of this node's consumers of streams, in records"},
                    streams.consumers, streams.is_complete);
    add_highest_lag(page,
                    {"warren_stream_stored_offset_max_lag", Type::gauge,
                     "Highest lag of a stored offset whose consumer is not connected, in records"},
                    streams.offsets, streams.is_complete);
  }
  if (!page.begin_totals()) return;
  add_streams_behind(page, streams.behind);
  add_stream_errors(page, readings.clients.totals);
}

}  // namespace warren::prometheus
