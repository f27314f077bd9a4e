#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

double seconds_of_ms(std::uint64_t ms) {
  return static_cast<double>(ms / 1000);
}

Text& label_names(Text& text, std::string_view vhost, std::string_view queue) {
  return text.label("vhost", vhost).label("queue", queue);
}

// A queue whose age is unknown has no sample.
void add_oldest_age(Page& page, const Metric& metric, const std::vector<QueueReading>& queues,
                    std::uint64_t QueueReading::* count,
                    std::optional<std::uint64_t> inspect::QueueAges::* age) {
  if (!page.scrape().lists_objects()) {
    std::uint64_t highest = 0;
    for (const QueueReading& queue : queues)
      highest = std::max(highest, (queue.ages.*age).value_or(0));
    return page.add(metric, seconds_of_ms(highest));
  }
  page.add_rows(metric, queues.size(), [&queues, count, age](Text& text, std::size_t row) {
    const QueueReading& queue = queues[row];
    if (queue.*count > 0 && !(queue.ages.*age)) return;
    label_names(text, queue.info->vhost, queue.info->name)
        .sample(seconds_of_ms((queue.ages.*age).value_or(0)));
  });
}

void add_queue_ages(Page& page, const std::vector<QueueReading>& queues) {
  add_oldest_age(page,
                 {"warren_queue_oldest_ready_age_seconds", Type::gauge,
                  "Age of the oldest ready message; the aggregated value is the maximum"},
                 queues, &QueueReading::ready, &inspect::QueueAges::ready_ms);
  add_oldest_age(page,
                 {"warren_queue_oldest_unacked_age_seconds", Type::gauge,
                  "Age of the oldest unacknowledged message; the aggregated value is the maximum"},
                 queues, &QueueReading::unacknowledged, &inspect::QueueAges::unacknowledged_ms);
  if (!page.scrape().lists_objects()) return;
  page.add_rows({"rabbitmq_queue_head_message_timestamp", Type::gauge,
                 "Timestamp property of the first message, or NaN"},
                queues.size(), [&queues](Text& text, std::size_t row) {
                  const QueueReading& queue = queues[row];
                  const std::optional<std::uint64_t> timestamp = queue.ages.head_timestamp;
                  label_names(text, queue.info->vhost, queue.info->name)
                      .sample(timestamp ? static_cast<double>(*timestamp)
                                        : std::numeric_limits<double>::quiet_NaN());
                });
}

// Without rows there is one sample of 0, so that an alert rule can tell a healthy node from a
// missing metric. Prometheus ignores its empty labels.
template <typename Row, typename Write>
void add_worst_rows(Page& page, const Metric& metric, const std::vector<Row>& rows, Write write) {
  page.add_rows(metric, std::clamp<std::size_t>(rows.size(), 1, max_named_queues),
                [&rows, write](Text& text, std::size_t row) {
                  write(text, rows.empty() ? Row() : rows[row]);
                });
}

void add_overdue_queues(Page& page, const inspect::OverdueQueues& overdue) {
  std::uint64_t consumers = 0;
  for (const inspect::StuckConsumer& stuck : overdue.stuck)
    consumers += stuck.consumers;
  page.add({"warren_stuck_consumers", Type::gauge, "Stuck consumers among this node's clients"},
           static_cast<double>(consumers));
  add_worst_rows(page,
                 {"warren_stuck_consumer_seconds", Type::gauge,
                  "How long a stuck consumer has held a message, for the ten worst queues"},
                 overdue.stuck, [](Text& text, const inspect::StuckConsumer& stuck) {
                   label_names(text, stuck.vhost, stuck.queue)
                       .label("consumer_tag", stuck.tag)
                       .label("client", stuck.client)
                       .label("connection", stuck.connection)
                       .sample(seconds_of_ms(stuck.held_ms));
                 });
  page.add({"warren_old_backlogs", Type::gauge, "Queues whose messages have waited too long"},
           static_cast<double>(overdue.backlogs.size()));
  add_worst_rows(
      page,
      {"warren_old_backlog_seconds", Type::gauge,
       "How long a message of an old backlog has waited, for the ten worst queues"},
      overdue.backlogs, [](Text& text, const inspect::OldBacklog& backlog) {
        label_names(text, backlog.vhost, backlog.queue).sample(seconds_of_ms(backlog.waited_ms));
      });
}

}  // namespace

void add_age_families(Page& page, const Readings& readings) {
  if (page.begin_family("queue_metrics")) add_queue_ages(page, readings.queues);
  if (page.begin_totals()) add_overdue_queues(page, readings.overdue);
}

}  // namespace warren::prometheus
