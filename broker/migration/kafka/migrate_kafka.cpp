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
#include "broker/migration/kafka/partition_reader.h"
#include "broker/migration/kafka/record_copier.h"
#include "broker/migration/kafka/retention_check.h"
#include "broker/migration/kafka/source_inventory.h"
#include "broker/migration/kafka/source_survey.h"
#include "broker/migration/kafka/tail_check.h"
#include "broker/migration/kafka/topic_destination.h"

namespace warren::migration {

namespace {

constexpr std::chrono::milliseconds kafka_round_pause{500};
constexpr std::chrono::seconds caught_up_pass_time{10}, settings_interval{30},
    reminder_interval{10}, dry_run_group_wait{3};

bool is_ahead_of_source(const PartitionCopy& one) {
  return one.copied > std::max(one.end, one.stable_end);
}

bool is_postponed_topic(const TopicCopies::value_type& one) {
  return one.second.failure.empty() && !one.second.outage.empty();
}

// Returns something that prevents the cutover, or nothing. An idle transaction does not: Kafka
// would abort it in the end, although its owner may have saved it to commit it later.
std::string activity_in(TopicCopies& topics) {
  if (const auto one = std::ranges::find_if(topics, is_postponed_topic); one != topics.end())
    return one->second.outage;
  std::string activity;
  for (TopicCopy& topic : viable(topics))
    for (PartitionCopy& one : topic.partitions)
      if (std::exchange(one.previous_end, one.end) < one.end || one.stable_end > one.copied)
        activity = fmt::format("topic '{}' is receiving records", topic.name);
      else if (!topic.is_prepared || one.may_have_diverged || is_ahead_of_source(one))
        activity = fmt::format("topic '{}' has changed", topic.name);
  return activity;
}

// A comparison has already waited for the quota until the timeout, so it is not repeated.
Outcome<> give_up_if_stalled(TopicCopy& topic, Outcome<> compared) {
  if (compared || !compared.error().ends_with(quota_stall)) return compared;
  topic.failure = compared.error();
  return {};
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
    const Clock::time_point groups_deadline =
        Clock::now() + std::min<Clock::duration>(plan_.retry_time, dry_run_group_wait);
    const Outcome<bool> fits = with_retries([&]() -> Outcome<bool> {
      if (const Outcome<> read = survey_topics(client_, plan_, topics_); !read)
        return std::unexpected(read.error());
      if (const auto read = read_groups(); !read) {
        if (plan_.is_dry_run && Clock::now() + kafka_round_pause < groups_deadline)
          return std::unexpected(read.error());
        const std::string text = fmt::format("The plan lacks the groups: {}.", read.error());
        plan_.is_dry_run ? findings_.add_problem(text) : findings_.note(text);
      }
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
    const Clock::time_point failing_since = Clock::now();
    for (std::string shown; !outcome && plan_.report({});) {
      if (Clock::now() - std::max(failing_since, copier_.advanced_at()) >= plan_.retry_time) break;
      std::this_thread::sleep_for(kafka_round_pause);
      outcome = step();
      if (!outcome && std::exchange(shown, outcome.error()) != outcome.error())
        plan_.warn(fmt::format("Trying again: {}.", shown));
    }
    return outcome;
  }

  // Returns what a group has done since the last call, or nothing.
  Outcome<std::string> read_groups() {
    Outcome<SourceGroups> groups = survey_groups(client_, plan_);
    if (!groups) return std::unexpected(groups.error());
    std::string activity;
    for (const auto& [name, group] : *groups) {
      if (const auto old = groups_.find(name); old == groups_.end() || old->second != group)
        activity = fmt::format("group '{}' is committing offsets", name);
      if (group.is_active) activity = fmt::format("group '{}' has consumers", name);
    }
    if (groups->size() < groups_.size()) activity = "a group has disappeared";
    groups_ = *std::move(groups);
    if (!activity.empty()) quiet_since_ = Clock::now();
    return activity;
  }

  // Groups are read first, so that none has consumed a record beyond the ends. Each costs a
  // request, so they are skipped while the topics prevent the cutover. The previous activity then
  // remains.
  Outcome<> survey() {
    if (!plan_.waits || are_topics_still_) {
      const Outcome<std::string> of_groups = read_groups();
      if (!of_groups) return without_value(of_groups);
      activity_ = *of_groups;
    }
    if (Outcome<> read = survey_topics(client_, plan_, topics_); !read) return read;
    const std::string of_topics = activity_in(topics_);
    are_topics_still_ = of_topics.empty();
    if (!are_topics_still_) activity_ = of_topics;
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
    for (TopicCopy& topic : viable(topics_)) {
      if (topic.is_prepared && !trims) continue;
      Outcome<> located = destination_.locate(topic, trims);
      topic.is_prepared = located.has_value();
      if (!located) return located;
    }
    return {};
  }

  Outcome<> give_up_diverged_topics() {
    // Another run may have copied records since the survey.
    if (std::ranges::any_of(viable(topics_), [](const TopicCopy& topic) {
          return std::ranges::any_of(topic.partitions, is_ahead_of_source);
        }))
      if (Outcome<> read = survey_bounds(client_, topics_); !read) return read;
    PartitionReader source(client_, plan_, plan_.retry_time);
    for (TopicCopy& topic : viable(topics_))
      for (PartitionCopy& one : topic.partitions) {
        if (const auto checked = give_up_if_stalled(topic, check_truncation(source, topic, one));
            !checked) {
          topic.is_prepared = false;
          return fault("comparing partition {} of topic '{}': {}", one.index, topic.name,
                       checked.error());
        }
        if (topic.failure.empty()) check_continuity(topic, one);
        if (!topic.failure.empty()) break;
      }
    return {};
  }

  // The destination remembers a truncation, because Kafka may delete the evidence.
  Outcome<> check_truncation(PartitionReader& source, TopicCopy& topic, PartitionCopy& one) {
    Outcome<Tail> tail = is_ahead_of_source(one) ? Tail::other : Tail::same;
    if (*tail == Tail::same && one.may_have_diverged) {
      if (!plan_.report({})) return fault("it was interrupted");
      tail = compare_tail(source, plan_, topic, one);
    }
    if (!tail) return without_value(tail);
    if (*tail == Tail::compacted)
      if (Outcome<> compared = compare_keys(source, plan_, topic, one); !compared) return compared;
    one.may_have_diverged = *tail == Tail::other;
    if (*tail != Tail::other) return {};
    topic.has_diverged = true;
    if (const auto stored = destination_.define(topic, false); !stored)
      return without_value(stored);
    topic.failure = fmt::format(
        "partition {} was copied up to offset {}, but Kafka has lost or replaced some of those "
        "records. If clients use it, omit it with --topics. To copy it again, delete the topic at "
        "the destination",
        one.index, one.copied);
    return {};
  }

  void check_continuity(TopicCopy& topic, const PartitionCopy& one) {
    if (one.destination_end > one.copied && (!topic.is_open || one.end > one.copied))
      topic.failure = fmt::format(
          "a client has written to partition {} at the destination, so Kafka's records from offset "
          "{} on cannot keep their offsets. If clients use it, omit it with --topics. To copy it "
          "again, delete the topic at the destination",
          one.index, one.copied);
    else if (topic.is_open && one.start > one.copied)
      findings_.add_loss(
          topic,
          fmt::format(
              "Kafka has deleted the offsets {} to {} of partition {} before they were copied",
              one.copied, one.start - 1, one.index),
          "Omit the topic with --topics");
  }

  // Returns true once the migration is done.
  Outcome<bool> run_round() {
    Outcome<> step = survey();
    if (step && Clock::now() >= settings_read_at_ + settings_interval) {
      step = survey_settings(client_, topics_);
      settings_read_at_ = Clock::now();
    }
    if (step) step = prepare(false);
    if (step) step = give_up_diverged_topics();
    if (step) step = copier_.copy(topics_, client_.brokers());
    PartitionReader source(client_, plan_, plan_.retry_time);
    for (TopicCopy& topic : viable(topics_))
      if (step) step = give_up_if_stalled(topic, check_deleted_keys(source, plan_, topic));
    findings_.add(topics_, groups_);
    if (!step) return std::unexpected(step.error());
    plan_.report(progress_of(topics_));
    if (std::ranges::any_of(topics_, is_postponed_topic)) return false;
    if (plan_.waits && !is_source_quiet()) return false;
    return finish();
  }

  bool is_source_quiet() {
    const Clock::time_point now = Clock::now();
    if (!has_caught_up_) {
      has_caught_up_ = now - surveyed_at_ < caught_up_pass_time;
      quiet_since_ = now;
      are_topics_still_ = true;  // so that the first reminder can name a group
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

  // Returns false if the source has changed meanwhile. Only a run that has waited cuts over: the
  // groups' offsets can still change in any way, and an open topic is no longer kept like Kafka's.
  Outcome<bool> finish() {
    Outcome<> step = survey_settings(client_, topics_);
    if (step) step = prepare(true);
    if (step) step = give_up_diverged_topics();
    if (step) step = compare_bounds();
    if (step && plan_.waits) step = copy_group_offsets();
    if (step) step = find_unlisted_topics();
    if (step && plan_.waits) find_expired_transactions();
    if (step && plan_.waits) step = survey();
    if (!step) return std::unexpected(step.error());
    if (plan_.waits && !activity_.empty()) return false;
    findings_.add(topics_, groups_);
    if (!plan_.waits) return true;
    for (const TopicCopy& topic : viable(topics_))
      if (const Outcome<> opened = destination_.open(topic); !opened)
        return std::unexpected(opened.error());
    return true;
  }

  Outcome<> compare_bounds() {
    PartitionReader source(client_, plan_, plan_.retry_time);
    for (TopicCopy& topic : viable(topics_)) {
      for (const PartitionCopy& one : topic.partitions) {
        if (std::min(one.copied, one.destination_end) < one.stable_end)
          return fault("partition {} of topic '{}' is incomplete at the destination", one.index,
                       topic.name);
        if (one.copied < one.end && (plan_.waits || topic.is_open))
          findings_.add_loss(
              topic,
              fmt::format("partition {} has an open transaction at offset {}, where its copy ends",
                          one.index, one.copied),
              "Let its producer commit or abort it");
      }
      if (const Outcome<> checked = give_up_if_stalled(
              topic, check_retention(source, destination_, topic, groups_, findings_));
          !checked)
        return fault("comparing the starts of topic '{}': {}", topic.name, checked.error());
    }
    return {};
  }

  Outcome<> copy_group_offsets() {
    for (const auto& [name, group] : groups_) {
      const Outcome<std::string> refusal = destination_.store_offsets(name, group, topics_);
      if (!refusal) return without_value(refusal);
      if (!refusal->empty()) findings_.add_group_failure(name, *refusal);
      if (group.has_open_transaction)
        findings_.add_loss(fmt::format(
            "Group '{}' has newer offsets in an open transaction, which are not copied.", name));
    }
    return {};
  }

  // The copy equals Kafka's topic, so it is opened. But the job cannot notice its loss in Warren.
  void find_expired_transactions() {
    const auto expired = list_expired_transactions(client_, topics_);
    if (!expired)
      return findings_.add_degradation(
          fmt::format("Transactions that have timed out cannot be listed: {}.", expired.error()));
    for (const auto& [id, topic] : *expired)
      findings_.add_loss(fmt::format(
          "Kafka has aborted the transaction of '{}' in topic '{}' at its timeout. If a job has "
          "saved it to commit it later, its records are lost.",
          id, topic));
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
      const char* success = plan_.waits || topic.is_open ? "migrated" : "copied so far";
      show_row(name, topic.partitions.size(), offsets, copied,
               topic.failure.empty() ? success : "not migrated");
    }
    if (!plan_.waits)
      plan_.inform(
          "This was not the cutover. To copy the groups' offsets and to admit producers, run the "
          "command again without --no-wait.");
    const auto groups =
        std::ranges::count_if(groups_, [](const auto& one) { return !one.second.is_share_group; });
    if (findings_.problems().empty() && plan_.waits)
      plan_.inform(
          fmt::format("Done: {} and the offsets of {} are copied. Start the clients on Warren.",
                      quantity(topics_.size(), "topic"), quantity(groups, "group")));
    if (!findings_.problems().empty())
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
  bool has_caught_up_ = false, are_topics_still_ = false;
  Clock::time_point surveyed_at_, quiet_since_, next_reminder_;
  Clock::time_point settings_read_at_ = Clock::now();
};

}  // namespace

Outcome<Completion> migrate_kafka(const KafkaPlan& plan) {
  return KafkaMigration(plan).run();
}

}  // namespace warren::migration
