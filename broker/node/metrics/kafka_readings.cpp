#include "broker/node/metrics/kafka_readings.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/coordinator/group_admin.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"
#include "broker/protocols/kafka/monitoring/group_lag.h"
#include "broker/protocols/kafka/monitoring/group_problems.h"
#include "broker/protocols/kafka/monitoring/old_transactions.h"

namespace warren {

namespace {

constexpr Milliseconds group_reading_time{1000};

// One scrape's steps. Each group and each partition counts on the node that leads its Raft group.
class KafkaRound : public std::enable_shared_from_this<KafkaRound> {
 public:
  KafkaRound(prometheus::Scrape scrape, KafkaSources sources, prometheus::Readings readings,
             ReadingsDone done)
      : scrape_(std::move(scrape)),
        sources_(std::move(sources)),
        readings_(std::move(readings)),
        done_(std::move(done)) {}

  void begin();

 private:
  void count_partitions(const std::vector<GroupId>& led);
  // These two run on the service's reactor.
  void ask_transactions(const std::vector<GroupId>& led);
  void ask_groups(const std::vector<GroupId>& led);

  void ask_ends(Result<kafka::GroupListing> listing);
  void add_group(const kafka::GroupSummary& summary);
  void finish();

  const prometheus::Scrape scrape_;
  const KafkaSources sources_;
  prometheus::Readings readings_;
  const ReadingsDone done_;
};

void KafkaRound::begin() {
  std::vector<GroupId> led;  // sorted, as the readings are
  for (const prometheus::GroupReading& group : readings_.groups)
    if (group.leads) led.push_back(group.id);
  if (scrape_.wants_totals()) count_partitions(led);
  sources_.service->reactor().post(
      [self = shared_from_this(), led] { self->ask_transactions(led); });
}

void KafkaRound::ask_transactions(const std::vector<GroupId>& led) {
  if (!scrape_.wants_totals()) return ask_groups(led);
  auto add = [self = shared_from_this(), led](const std::vector<kafka::OldTransaction>& found) {
    for (const kafka::OldTransaction& one : found)
      self->readings_.kafka.old_transactions.push_back(
          {one.vhost, one.transactional_id, one.open_ms});
    self->ask_groups(led);
  };
  kafka::find_old_transactions(*sources_.service, led, sources_.settings.kafka_reported_transaction,
                               std::move(add));
}

void KafkaRound::ask_groups(const std::vector<GroupId>& led) {
  const kafka::GroupSelection selection{
      .detail = kafka::lag_detail, .hosts = led, .time_limit = group_reading_time};
  kafka::list_groups_of(*sources_.service, selection,
                        [self = shared_from_this()](Result<kafka::GroupListing> listing) {
                          self->sources_.worker.post([self, got = std::move(listing)]() mutable {
                            self->ask_ends(std::move(got));
                          });
                        });
}

void KafkaRound::count_partitions(const std::vector<GroupId>& led) {
  for (const catalog::Topic& topic : catalog::list_topics(*readings_.catalog)) {
    if (std::ranges::binary_search(led, topic.first_stream().group)) ++readings_.kafka.topics;
    for (const catalog::QueueInfo* stream : topic.streams())
      if (std::ranges::binary_search(led, stream->group)) ++readings_.kafka.partitions;
  }
}

void KafkaRound::ask_ends(Result<kafka::GroupListing> listing) {
  if (!listing || !listing->is_complete) ++readings_.kafka.unknown_lags;
  if (!listing) return finish();
  std::erase_if(listing->groups, [this](const kafka::GroupDescription& group) {
    return !scrape_.wants_vhost(group.vhost);
  });
  inspect::Scope scope;
  scope.log_detail = inspect::LogDetail::bounds;
  scope.streams = kafka::streams_of_groups(*readings_.catalog, listing->groups);
  auto add = [self = shared_from_this(), groups = std::move(listing->groups)](
                 const std::vector<inspect::LogState>& states) mutable {
    for (const kafka::GroupSummary& summary :
         kafka::summarize_groups(*self->readings_.catalog, std::move(groups), states))
      self->add_group(summary);
    self->finish();
  };
  sources_.inspector.collect(scope, inspect::Done<inspect::LogState>(std::move(add)));
}

void KafkaRound::add_group(const kafka::GroupSummary& summary) {
  prometheus::KafkaReadings& topics = readings_.kafka;
  const kafka::GroupDescription& group = summary.group;
  topics.groups.push_back({group.vhost, group.name, group.member_count, group.rebalancing_ms});
  if (kafka::keeps_rebalancing(group, sources_.settings.kafka_reported_rebalancing))
    topics.rebalancing.push_back(topics.groups.back());
  for (const kafka::TopicLag& lag : summary.lags) {
    const prometheus::KafkaGroupLag row{group.vhost, group.name, lag.topic, lag.records};
    if (lag.is_behind) topics.behind.push_back(row);
    if (lag.is_known)
      topics.lags.push_back(row);
    else
      ++topics.unknown_lags;
  }
}

void KafkaRound::finish() {
  prometheus::KafkaReadings& topics = readings_.kafka;
  const auto lags_more = [](const prometheus::KafkaGroupLag& a,
                            const prometheus::KafkaGroupLag& b) {
    return std::tie(b.records, a.vhost, a.group, a.topic) <
           std::tie(a.records, b.vhost, b.group, b.topic);
  };
  std::ranges::sort(topics.lags, lags_more);
  std::ranges::sort(topics.behind, lags_more);
  std::ranges::sort(topics.rebalancing, std::greater(), &prometheus::KafkaGroup::rebalancing_ms);
  done_(std::move(readings_));
}

}  // namespace

ReadingsDone adding_kafka_readings(const prometheus::Scrape& scrape, const KafkaSources& sources,
                                   ReadingsDone done) {
  if (!scrape.wants("kafka_group_metrics")) return done;
  return [scrape, sources, done = std::move(done)](prometheus::Readings readings) {
    if (!kafka::is_enabled_on_any_node(*readings.catalog)) return done(std::move(readings));
    std::make_shared<KafkaRound>(scrape, sources, std::move(readings), done)->begin();
  };
}

}  // namespace warren
