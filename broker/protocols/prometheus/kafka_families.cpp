// The metrics of Kafka's topics, consumer groups, transactions and requests.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

// Bounds the series of the aggregated view. The other views have all groups.
constexpr std::size_t max_aggregated_group_lags = 200;

void write_group_lag(Text& text, const KafkaGroupLag& lag) {
  text.label("vhost", lag.vhost)
      .label("group", lag.group)
      .label("topic", lag.topic)
      .sample(static_cast<double>(lag.records));
}

void add_group_objects(Page& page, const KafkaReadings& topics) {
  const std::size_t limit = page.scrape().lists_objects() ? SIZE_MAX : max_aggregated_group_lags;
  page.add_rows({"warren_kafka_group_lag", Type::gauge,
                 "Records of a topic after a Kafka group's committed offsets. The aggregated view "
                 "has the 200 highest of each node"},
                std::min(topics.lags.size(), limit), [&topics](Text& text, std::size_t row) {
                  write_group_lag(text, topics.lags[row]);
                });
  page.add_objects(
      topics.groups,
      [](Text& text, const KafkaGroup& group) {
        text.label("vhost", group.vhost).label("group", group.name);
      },
      {Column<KafkaGroup>{{"warren_kafka_group_members", Type::gauge, "Members of Kafka groups"},
                          number<&KafkaGroup::members, KafkaGroup>}});
}

// Without rows, each has one sample of 0, as for stuck consumers.
void add_group_troubles(Page& page, const KafkaReadings& topics) {
  page.add_rows({"warren_kafka_group_behind_records", Type::gauge,
                 "Lag of the ten Kafka groups that are furthest behind in a topic"},
                std::clamp<std::size_t>(topics.behind.size(), 1, max_named_queues),
                [&rows = topics.behind](Text& text, std::size_t row) {
                  write_group_lag(text, rows.empty() ? KafkaGroupLag() : rows[row]);
                });
  page.add_rows({"warren_kafka_group_rebalancing_seconds", Type::gauge,
                 "Time for which a Kafka group has kept rebalancing, for the ten worst groups"},
                std::clamp<std::size_t>(topics.rebalancing.size(), 1, max_named_queues),
                [&rows = topics.rebalancing](Text& text, std::size_t row) {
                  const KafkaGroup group = rows.empty() ? KafkaGroup() : rows[row];
                  text.label("vhost", group.vhost)
                      .label("group", group.name)
                      .sample(static_cast<double>(group.rebalancing_ms) / 1000);
                });
}

void add_old_transactions(Page& page, const std::vector<KafkaTransaction>& rows) {
  page.add_rows(
      {"warren_kafka_old_transaction_seconds", Type::gauge,
       "Age of the ten oldest Kafka transactions that have held readers back for too long"},
      std::clamp<std::size_t>(rows.size(), 1, max_named_queues),
      [&rows](Text& text, std::size_t row) {
        const KafkaTransaction old = rows.empty() ? KafkaTransaction() : rows[row];
        text.label("vhost", old.vhost)
            .label("transactional_id", old.transactional_id)
            .sample(static_cast<double>(old.open_ms) / 1000);
      });
}

// Before the first request, it has one sample of 0.
void add_kafka_responses(Page& page, const metrics::Totals& totals) {
  page.add_samples({"warren_kafka_responses_total", Type::counter,
                    "Kafka requests that were served, by the first error code in their response"},
                   [&responses = totals.kafka_responses](Text& text) {
                     if (responses.empty())
                       text.label("request", "ApiVersions").label("error", "0").sample(0);
                     for (const auto& [kind, count] : responses)
                       text.label("request", kind.first)
                           .label("error", std::to_string(kind.second))
                           .sample(static_cast<double>(count));
                   });
}

}  // namespace

void add_kafka_families(Page& page, const Readings& readings) {
  const KafkaReadings& topics = readings.kafka;
  if (page.begin_family("kafka_group_metrics")) add_group_objects(page, topics);
  if (!page.begin_totals()) return;
  page.add({"warren_kafka_topics", Type::gauge, "Topics whose first partition this node leads"},
           static_cast<double>(topics.topics));
  page.add({"warren_kafka_partitions", Type::gauge, "Partitions of topics that this node leads"},
           static_cast<double>(topics.partitions));
  page.add({"warren_kafka_groups", Type::gauge, "Kafka groups that this node coordinates"},
           static_cast<double>(topics.groups.size()));
  page.add({"warren_kafka_unknown_lags", Type::gauge,
            "Lags of Kafka groups that are missing because a leader did not answer"},
           static_cast<double>(topics.unknown_lags));
  add_group_troubles(page, topics);
  add_old_transactions(page, topics.old_transactions);
  add_kafka_responses(page, readings.clients.totals);
}

}  // namespace warren::prometheus
