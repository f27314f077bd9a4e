#include "tests/simulation/mixed_features.h"

#include <fmt/format.h>

#include <cstddef>

#include "raft/random.h"

namespace warren::simulation {

namespace {

// A seed has a given pair with the square of this chance, and its cost grows with it.
constexpr std::uint64_t feature_per_mille = 220;

constexpr Feature feature_table[] = {
    {"link_credit", &Plan::link_credit, "link drained to the end of its queue"},
    {"history", &Plan::history, "history given"},
    {"order_keys", &Plan::order_keys, "message waits for its key"},
    {"retained_messages", &Plan::retained_messages, "retained message read"},
    {"edited_messages", &Plan::edits_messages, "scan completed"},
    {"moves", &Plan::moves_queues, "queue moved"},
    {"logs", &Plan::uses_logs, "batch stored"},
    {"compaction", &Plan::compacts_topic, "replaced record removed"},
    {"groups", &Plan::uses_groups, "group member assigned"},
    {"atomic_commits", &Plan::atomic_clients, "atomic commit"},
    {"mqtt_devices", &Plan::mqtt_devices, "MQTT QoS 2 message"},
    {"mqtt_subscribers", &Plan::mqtt_subscribers, "MQTT QoS 2 delivery"},
    {"membership", &Plan::changes_members, "members changed under load"},
    {"forced_recovery", &Plan::forces_recovery, "forced recovery"},
    {"restored_disk", &Plan::restores_disk, "disk went back in time"},
    {"hanging_reads", &Plan::hangs_reads, "hanging reads"},
    {"idle", &Plan::idles, "ripe in an idle group"},
    {"replaced_disk", &Plan::replaces_idle_disk, "disk replaced in an idle cluster"},
    {"drill", &Plan::draws_drill, "drill"},
    {"stalled_disk", &Plan::stalls_disk, "bound beside a stalled disk"},
    {"failing_replicas", &Plan::fails_replicas, "replica fails"},
    {"kafka_transactions", &Plan::kafka_transactions, "Kafka transaction committed"},
    {"consumer_groups", &Plan::consumer_groups, "partition handed over"},
    {"archive", &Plan::archives, "archive restored"},
};

}  // namespace

Features all_features() {
  Features all;
  for (const Feature& feature : feature_table)
    all.push_back(&feature);
  return all;
}

Features features_of(std::uint64_t seed) {
  raft::Random random(~seed);  // the run's own draws start from `seed`
  Features drawn;
  for (const Feature& feature : feature_table)
    if (random.between(0, 999) < feature_per_mille) drawn.push_back(&feature);
  return drawn;
}

std::vector<std::string> pairs_of(const Features& features) {
  std::vector<std::string> pairs;
  for (std::size_t first = 0; first < features.size(); ++first)
    for (std::size_t second = first + 1; second < features.size(); ++second)
      pairs.push_back(fmt::format("{} + {}", features[first]->name, features[second]->name));
  return pairs;
}

std::vector<std::string> reached_pairs(std::uint64_t seed, const Tally& tally) {
  Features reached = features_of(seed);
  std::erase_if(reached, [&tally](const Feature* feature) {
    const auto found = tally.find(std::string(feature->evidence));
    return found == tally.end() || found->second == 0;
  });
  return pairs_of(reached);
}

}  // namespace warren::simulation
