#include "broker/migration/kafka/migrate_kafka.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <thread>
#include <utility>

#include "broker/migration/kafka/findings.h"
#include "broker/migration/kafka/kafka_preflight.h"
#include "broker/migration/kafka/key_check.h"
#include "broker/migration/kafka/record_copier.h"
#include "broker/migration/kafka/source_inventory.h"
#include "broker/migration/kafka/source_survey.h"
#include "broker/migration/kafka/topic_destination.h"

namespace warren::migration {

namespace {

constexpr std::chrono::milliseconds kafka_round_pause{500};
constexpr std::chrono::seconds caught_up_pass_time{10}, settings_interval{30},
    reminder_interval{10};

// Returns why the copy of a partition cannot be continued, or nothing.
std::string divergence_of(const TopicCopy& topic, const PartitionCopy& one) {
  if (one.copied > std::max(one.end, one.stable_end))
    return fmt::format(
        "partition {} ends at offset {} in Kafka, but was copied up to {}, so Kafka has lost "
        "records. To copy it again, delete the topic at the destination",
        one.index, one.end, one.copied);
  if (one.destination_end > one.copied && (!topic.is_open || one.end > one.copied))
    return fmt::format(
        "a client has written to partition {} at the destination, so Kafka's records from offset "
        "{} on cannot keep their offsets. To copy it again, delete the topic at the destination",
        one.index, one.copied);
  return "";
}

class KafkaMigration {
 public:
  explicit KafkaMigration(const KafkaPlan& plan)
      : plan_(plan), client_(plan.from), destination_(plan), copier_(plan), findings_(plan) {}

  Outcome<Completion> run() {
    if (const auto found = client_.metadata({}); !found)
      return fault("{}. Check the address, the login, and whether the listener needs kafkas://",
                   found.error());
    if (const auto status = destination_.status(); !status) return std::unexpected(status.error());
    const Outcome<bool> fits = with_retries([this]() -> Outcome<bool> {
      if (const Outcome<> read = survey(); !read) return std::unexpected(read.error());
      return show_kafka_plan(plan_, client_, topics_, groups_, findings_);
    });
    if (!fits) return ended_by(fits.error());
    if (plan_.is_dry_run) return *fits ? completion() : Completion::partial;
    if (!*fits && !plan_.is_forced)
      return fault("The destination lacks space. Add some, or start with --force.");
    while (plan_.report(progress_of(topics_))) {
      const Outcome<bool> is_done = with_retries([this] { return run_round(); });
      if (!is_done) return ended_by(is_done.error());
      if (*is_done) return summarize();
      std::this_thread::sleep_for(kafka_round_pause);
    }
    return Completion::stopped;
  }

 private:
  using Clock = std::chrono::steady_clock;

  Completion completion() const {
    return findings_.problems().empty() ? Completion::all : Completion::partial;
  }

  Outcome<Completion> ended_by(const std::string& error) const {
    if (!plan_.report({})) return Completion::stopped;
    return std::unexpected(error);
  }

  // A single failure is usual while a leader changes, and is not worth a warning.
  Outcome<bool> with_retries(const std::function<Outcome<bool>()>& step) {
    Outcome<bool> outcome = step();
    Clock::time_point failing_since = Clock::now();
    for (std::string shown; !outcome && plan_.report({});) {
      if (Clock::now() - failing_since >= plan_.retry_time) break;
      std::this_thread::sleep_for(kafka_round_pause);
      const std::uint64_t before = confirmed_offsets_;
      outcome = step();
      if (confirmed_offsets_ > before) failing_since = Clock::now();
      if (!outcome && std::exchange(shown, outcome.error()) != outcome.error())
        plan_.warn(fmt::format("Trying again: {}.", shown));
    }
    return outcome;
  }

  // Groups are read first, so that none has consumed a record beyond the ends.
  Outcome<> survey() {
    Outcome<SourceGroups> groups = survey_groups(client_, plan_);
    if (!groups) return without_value(groups);
    if (Outcome<> read = survey_topics(client_, plan_, topics_); !read) return read;
    activity_.clear();
    for (const auto& [name, group] : *groups) {
      if (const auto old = groups_.find(name); old == groups_.end() || old->second != group)
        activity_ = fmt::format("group '{}' is committing offsets", name);
      if (group.is_active) activity_ = fmt::format("group '{}' has consumers", name);
    }
    if (groups->size() < groups_.size()) activity_ = "a group has disappeared";
    groups_ = *std::move(groups);
    for (const TopicCopy& topic : viable(topics_)) {
      if (!topic.is_prepared) activity_ = fmt::format("topic '{}' has changed", topic.name);
      for (const PartitionCopy& partition : topic.partitions)
        if (partition.stable_end > partition.copied)
          activity_ = fmt::format("topic '{}' is receiving records", topic.name);
        else if (partition.end > partition.stable_end)
          activity_ = fmt::format("topic '{}' has an open transaction", topic.name);
    }
    surveyed_at_ = Clock::now();
    if (!activity_.empty()) quiet_since_ = surveyed_at_;
    return {};
  }

  // All topics are defined first, which gives their streams time to appear.
  Outcome<> prepare(bool trims) {
    for (TopicCopy& topic : viable(topics_)) {
      if (topic.is_prepared) continue;
      if (!plan_.report({})) return fault("it was interrupted");
      const auto definition = destination_.define(topic, false);
      if (!definition) return without_value(definition);
      findings_.add(topic, *definition);
    }
    std::uint64_t confirmed = 0;
    for (TopicCopy& topic : viable(topics_)) {
      if (!topic.is_prepared)
        if (Outcome<> located = destination_.locate(topic, trims); !located) return located;
      topic.is_prepared = true;
      for (const PartitionCopy& partition : topic.partitions)
        confirmed += partition.copied;
    }
    confirmed_offsets_ = confirmed;
    return {};
  }

  void give_up_diverged_topics() {
    for (TopicCopy& topic : viable(topics_))
      for (const PartitionCopy& partition : topic.partitions)
        if (topic.failure.empty()) topic.failure = divergence_of(topic, partition);
  }

  // Returns true once the migration is done.
  Outcome<bool> run_round() {
    Outcome<> step = survey();
    if (step && Clock::now() >= settings_read_at_ + settings_interval) {
      step = survey_settings(client_, topics_);
      settings_read_at_ = Clock::now();
    }
    if (step) step = prepare(false);
    if (step) give_up_diverged_topics();
    if (step) step = copier_.copy(topics_, client_.brokers());
    for (TopicCopy& topic : viable(topics_))
      if (step) step = check_deleted_keys(client_, plan_, topic);
    findings_.add(topics_, groups_);
    if (!step) return std::unexpected(step.error());
    plan_.report(progress_of(topics_));
    if (plan_.waits && !is_source_quiet()) return false;
    return finish();
  }

  bool is_source_quiet() {
    const Clock::time_point now = Clock::now();
    if (!has_caught_up_) {
      has_caught_up_ = now - surveyed_at_ < caught_up_pass_time;
      quiet_since_ = now;
      if (has_caught_up_)
        plan_.inform(fmt::format(
            "The destination has caught up{}. Stop Kafka's producers and consumers now, and start "
            "them on Warren when this command is done.",
            findings_.problems().empty() ? "" : ", except for what the warnings name"));
      return false;
    }
    if (!activity_.empty() && now >= next_reminder_) {
      plan_.inform(fmt::format("Waiting: in Kafka, {}.", activity_));
      next_reminder_ = now + reminder_interval;
    }
    return activity_.empty() && surveyed_at_ - quiet_since_ >= plan_.grace;
  }

  // Returns false if the source has changed meanwhile.
  Outcome<bool> finish() {
    for (TopicCopy& topic : viable(topics_))
      topic.is_prepared = false;
    Outcome<> step = survey_settings(client_, topics_);
    if (step) step = prepare(true);
    if (step) step = compare_bounds();
    if (step) step = copy_group_offsets();
    if (step) step = find_unlisted_topics();
    if (step && plan_.waits) step = survey();
    if (!step) return std::unexpected(step.error());
    if (plan_.waits && !activity_.empty()) return false;
    give_up_diverged_topics();
    findings_.add(topics_, groups_);
    for (const TopicCopy& topic : viable(topics_))
      if (const Outcome<> opened = destination_.open(topic); !opened)
        return std::unexpected(opened.error());
    return true;
  }

  Outcome<> compare_bounds() {
    give_up_diverged_topics();
    for (TopicCopy& topic : viable(topics_))
      for (const PartitionCopy& one : topic.partitions) {
        if (std::min(one.copied, one.destination_end) < one.stable_end)
          return fault("partition {} of topic '{}' is incomplete at the destination", one.index,
                       topic.name);
        if (one.copied < one.end)
          topic.failure = fmt::format("partition {} has an open transaction at offset {}",
                                      one.index, one.copied);
        const Outcome<bool> is_shortened = is_copy_shortened(client_, topic, one);
        if (!is_shortened)
          return fault("partition {} of Kafka's topic '{}': {}", one.index, topic.name,
                       is_shortened.error());
        if (*is_shortened)
          findings_.add_degradation(fmt::format(
              "Retention has shortened partition {} of topic '{}': it starts at offset {}, but at "
              "{} in Kafka.",
              one.index, topic.name, one.destination_start, one.start));
      }
    return {};
  }

  Outcome<> copy_group_offsets() {
    for (const auto& [name, group] : groups_) {
      const Outcome<std::string> refusal = destination_.store_offsets(name, group, topics_);
      if (!refusal) return without_value(refusal);
      if (!refusal->empty()) findings_.add_group_failure(name, *refusal);
      if (group.is_active)
        findings_.note(
            fmt::format("Group '{}' still has consumers in Kafka. Run the command again when they "
                        "have stopped.",
                        name));
    }
    return {};
  }

  Outcome<> find_unlisted_topics() {
    const Outcome<SourceInventory> inventory = take_source_inventory(client_, plan_, topics_);
    if (!inventory) return without_value(inventory);
    findings_.add(*inventory);
    const Outcome<json::value> status = destination_.status();
    if (!status) return without_value(status);
    for (const json::value& topic : json_util::items_at(*status, "copying"))
      if (const std::string name = text_at(topic, "name");
          plan_.selects(name) && !topics_.contains(name))
        findings_.add_problem(fmt::format(
            "Topic '{}' has an unfinished copy at the destination, but Kafka does not list it. "
            "Delete the copy.",
            name));
    return {};
  }

  Completion summarize() {
    std::size_t width = sizeof "Topic";
    for (const auto& [name, topic] : topics_)
      width = std::max(width, name.size());
    const auto show_row = [&](const std::string& name, const auto&... cells) {
      plan_.inform(fmt::format("{:<{}}  {:>10}  {:>16}  {:>16}  {}", name, width, cells...));
    };
    show_row("Topic", "Partitions", "Offsets in Kafka", "Copied", "Result");
    for (const auto& [name, topic] : topics_) {
      std::uint64_t offsets = 0, copied = 0;
      for (const PartitionCopy& one : topic.partitions) {
        offsets += std::max({one.end, one.stable_end, one.start}) - one.start;
        copied += one.copied - std::min(one.copied, one.start);
      }
      show_row(name, topic.partitions.size(), offsets, copied,
               topic.failure.empty() ? "migrated" : "not migrated");
    }
    if (findings_.problems().empty())
      plan_.inform(fmt::format(
          "Done: {} topics and the offsets of {} groups are copied. Start the clients on Warren.",
          topics_.size(), groups_.size()));
    else
      plan_.inform("The migration is incomplete. Remove these causes, and run the command again:");
    for (const std::string& problem : findings_.problems())
      plan_.inform("  " + problem);
    return completion();
  }

  const KafkaPlan& plan_;
  KafkaClient client_;
  const TopicDestination destination_;
  RecordCopier copier_;
  KafkaFindings findings_;
  TopicCopies topics_;
  SourceGroups groups_;
  std::string activity_;  // something that the last survey saw a client do
  std::uint64_t confirmed_offsets_ = 0;
  bool has_caught_up_ = false;
  Clock::time_point surveyed_at_, quiet_since_, next_reminder_;
  Clock::time_point settings_read_at_ = Clock::now();
};

}  // namespace

Outcome<Completion> migrate_kafka(const KafkaPlan& plan) {
  return KafkaMigration(plan).run();
}

}  // namespace warren::migration
