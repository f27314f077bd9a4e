#include "broker/ctl/backup/restore/arrival_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <thread>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/progress.h"

namespace warren::ctl::backup {

namespace {

namespace json = boost::json;
using json_util::count_at;

constexpr std::chrono::seconds drop_timeout{30};  // without any progress
constexpr std::chrono::milliseconds drop_poll_period{100};
// Consumers or a TTL can keep changing a length.
constexpr std::chrono::seconds longest_settling{2};
// A message that a shorter TTL ends this soon after the restore does not count as restored. It is
// also the tolerance for the clocks of two clusters.
constexpr std::uint64_t least_lifetime_ms = 1000;
constexpr std::array retention_keys{"max-length-bytes", "max-age", "compaction-key"};

struct QueueLoad {
  std::uint64_t messages = 0, bytes = 0;
};

bool is_stream_row(const json::value& queue) {
  return json_util::text_at(queue, "type") == "stream";
}

std::uint64_t effective_limit(const json::value& queue, const std::string& key) {
  const auto own = count_at(at(queue, "arguments"), "x-" + key);
  const auto of_policy = count_at(at(queue, "effective_policy_definition"), key);
  if (of_policy && is_stream_row(queue)) return *of_policy;
  return std::min(own.value_or(UINT64_MAX), of_policy.value_or(UINT64_MAX));
}

bool rejects_publishes(const json::value& queue) {
  const std::string own = json_util::text_at(at(queue, "arguments"), "x-overflow");
  const std::string of_policy =
      json_util::text_at(at(queue, "effective_policy_definition"), "overflow");
  const bool policy_wins =
      own.empty() || (!of_policy.empty() && json_util::text_at(queue, "type") == "quorum");
  return (policy_wins ? of_policy : own).starts_with("reject-publish");
}

// The most that a queue keeps before it drops its oldest messages.
std::optional<QueueLoad> dropping_limit(const json::value& queue) {
  const QueueLoad limit{effective_limit(queue, "max-length"),
                        effective_limit(queue, "max-length-bytes")};
  const bool is_limited = limit.messages != UINT64_MAX || limit.bytes != UINT64_MAX;
  return is_limited && !rejects_publishes(queue) ? std::optional(limit) : std::nullopt;
}

// A stream drops its messages when it is written to.
bool has_dropped_excess(const json::value& queue) {
  const auto ready = count_at(queue, "messages_ready");
  const std::optional<QueueLoad> limit = dropping_limit(queue);
  if (!ready) return false;
  return !limit || is_stream_row(queue) ||
         (*ready <= limit->messages &&
          count_at(queue, "message_bytes_ready").value_or(0) <= limit->bytes);
}

// Waits until the queue has stopped dropping, or has `enough` messages within its limit.
Checked<std::uint64_t> settled_length(const Options& options, const Destination& to,
                                      std::uint64_t enough) {
  std::uint64_t least = UINT64_MAX;
  std::optional<Clock::time_point> settled_by;
  for (auto deadline = Clock::now() + drop_timeout; Clock::now() < deadline;) {
    const auto queue = call_node(options, {"GET", path_of("queues", {to.vhost, to.name}), ""});
    if (!queue && queue.error().code == code_not_found) return 0;
    if (!queue) return std::unexpected(queue.error());
    const std::uint64_t length = count_at(queue->body, "messages").value_or(UINT64_MAX) -
                                 count_at(queue->body, "messages_dlx").value_or(0);
    if (has_dropped_excess(queue->body)) {
      if (!settled_by) settled_by = Clock::now() + longest_settling;
      if (length >= std::min(enough, least) || Clock::now() >= *settled_by) return length;
    }
    if (length < least) deadline = Clock::now() + drop_timeout;
    least = std::min(least, length);
    std::this_thread::sleep_for(drop_poll_period);
  }
  return failure(fmt::format("queue '{}' in virtual host '{}' did not report how many of the "
                             "restored messages it keeps",
                             to.name, to.vhost),
                 exit_unavailable);
}

std::string policies_text(const json::value& queue) {
  std::string text;
  for (const auto& [field, noun] :
       {std::pair("policy", "policy"), std::pair("operator_policy", "operator policy")})
    if (const std::string name = json_util::text_at(queue, field); !name.empty())
      text += fmt::format(" ({} '{}')", noun, name);
  return text;
}

class ArrivalCheck {
 public:
  ArrivalCheck(const Options& options, const RestorePlan& plan, RestorePeriod period)
      : options_(options), plan_(plan), period_(period), counts_(plan.targets.size()) {}

  Checked<Arrivals> run(const SavedRecords& records) {
    Checked<> done = read_settings();
    const auto add = [this](const Destination& to, const queue::IndexRecord& record) {
      if (record.is_message()) add_message(counts_[to.target], record);
      return Checked<>();
    };
    for (const json::array& group : records.groups())
      for (const json::value& index : group)
        if (done) done = records.read(index, add);
    if (done) wait_for_short_ttls();
    for (std::size_t i = 0; done && i < counts_.size(); ++i)
      done = check(plan_.destinations.at(plan_.targets[i]), counts_[i]);
    if (!done) return std::unexpected(done.error());
    return std::move(arrivals_);
  }

 private:
  struct Counts {
    json::value queue;  // its row in the HTTP API; null if it is hidden or does not exist
    std::uint64_t ttl_ms = UINT64_MAX;
    std::uint64_t stored = 0;     // neither expired nor dead letters
    std::uint64_t shortened = 0;  // those of them that the queue's TTL ends earlier than before
    QueueLoad ready;              // what counts towards a length limit
  };

  Checked<> read_settings() {
    constexpr char columns[] =
        "?columns=name,type,arguments,policy,operator_policy,effective_policy_definition";
    std::map<std::string, std::map<std::string, std::size_t>> targets;  // by vhost and name
    for (const auto& [id, to] : plan_.destinations)
      if (!to.is_hidden) targets[to.vhost][to.name] = to.target;
    for (const auto& [vhost, by_name] : targets) {
      const auto queues = call_node(options_, {"GET", path_of("queues", {vhost}) + columns, ""});
      if (!queues) return std::unexpected(queues.error());
      for (const json::value& queue : items_of(queues->body))
        if (const auto found = by_name.find(json_util::text_at(queue, "name"));
            found != by_name.end()) {
          Counts& counts = counts_[found->second];
          counts.queue = queue;
          if (!is_stream_row(queue)) counts.ttl_ms = effective_limit(queue, "message-ttl");
        }
    }
    return read_topic_limits();
  }

  Checked<> read_topic_limits() {
    if (std::ranges::none_of(counts_, is_stream_row, &Counts::queue)) return {};
    const auto definitions = call_node(options_, {"GET", "/api/definitions", ""});
    if (!definitions) return std::unexpected(definitions.error());
    topic_limits_ = TopicLimits(definitions->body);
    return {};
  }

  void add_message(Counts& counts, const queue::IndexRecord& record) {
    using Kind = queue::IndexRecord::Kind;
    const std::uint64_t now = period_.ended_ms;
    const bool has_expired = record.expires != 0 && record.expires <= now;
    (has_expired ? arrivals_.expired : arrivals_.restored) += record.messages();
    if (record.kind == Kind::dead_letter) return;
    if (!has_expired) counts.stored += record.messages();
    if (record.kind == Kind::prepared || (record.kind == Kind::delayed && record.time > now))
      return;
    counts.ready.messages += record.messages();
    counts.ready.bytes += record.size;
    for (const queue::BodyPart& part : record.parts)
      counts.ready.bytes += part.size;
    // The TTL of a delayed message begins when it is due, in any queue.
    if (counts.ttl_ms == UINT64_MAX || has_expired || record.kind == Kind::delayed) return;
    if (record.expires == 0 || record.expires - now > counts.ttl_ms + least_lifetime_ms)
      ++counts.shortened;
  }

  void wait_for_short_ttls() const {
    std::uint64_t longest_ms = 0;
    for (const Counts& counts : counts_)
      if (counts.shortened > 0 && counts.ttl_ms <= least_lifetime_ms)
        longest_ms = std::max(longest_ms, counts.ttl_ms);
    // A topic drops single messages that are too old only by its timer, which runs each second.
    constexpr std::uint64_t topic_timer_ms = 2000;
    for (const auto& [id, to] : plan_.destinations)
      if (counts_[to.target].stored > 0 && topic_limits_.of(to.vhost, to.name).drops_records())
        longest_ms = std::max(longest_ms, topic_timer_ms);
    std::this_thread::sleep_for(std::chrono::milliseconds(longest_ms));
  }

  // Only a queue that may have dropped messages is asked, because those that a consumer has taken
  // are missing too.
  Checked<> check(const Destination& to, const Counts& counts) {
    if (to.is_hidden || counts.stored == 0) return {};
    if (counts.queue.is_null()) {
      add_loss(counts.stored,
               fmt::format("{} was deleted or expired during the restore", name_of(to)));
      return {};
    }
    if (is_stream_row(counts.queue)) return check_stream(to, counts);
    const std::optional<QueueLoad> limit = dropping_limit(counts.queue);
    const bool is_over_limit =
        limit && (counts.ready.messages > limit->messages || counts.ready.bytes > limit->bytes);
    const bool is_past_ttl = counts.shortened > 0 && period_.started_ms + counts.ttl_ms <=
                                                         period_.ended_ms + least_lifetime_ms;
    if (is_over_limit || is_past_ttl) {
      const auto kept = settled_length(options_, to, is_past_ttl ? UINT64_MAX : counts.stored);
      if (!kept) return std::unexpected(kept.error());
      if (*kept < counts.stored) {
        add_shortfall(to, counts, *kept, is_over_limit ? "length limit" : "message TTL");
        return {};
      }
    }
    if (counts.shortened > 0)
      arrivals_.warnings.push_back(fmt::format(
          "{} has a message TTL of {} ms{}, so {} restored messages expire earlier than before",
          name_of(to), counts.ttl_ms, policies_text(counts.queue), counts.shortened));
    return {};
  }

  Checked<> check_stream(const Destination& to, const Counts& counts) {
    const TopicLimit of_topic = topic_limits_.of(to.vhost, to.name);
    bool has_retention = of_topic.drops_records(), is_as_saved = of_topic == to.topic_limit;
    for (const std::string key : retention_keys) {
      const json::value& own = json_util::member(at(counts.queue, "arguments"), "x-" + key);
      const bool is_of_policy =
          !json_util::member(at(counts.queue, "effective_policy_definition"), key).is_null();
      has_retention |= is_of_policy || !own.is_null();
      is_as_saved &= is_of_policy ? plan_.keeps_policies && to.stream_arguments.is_object()
                                  : own == json_util::member(to.stream_arguments, "x-" + key);
    }
    if (!has_retention) return {};
    const auto kept = settled_length(options_, to, counts.stored);
    if (!kept) return std::unexpected(kept.error());
    if (*kept >= counts.stored) return {};
    if (is_as_saved) {
      arrivals_.restored -= counts.stored - *kept;
      arrivals_.expired += counts.stored - *kept;
    } else {
      add_shortfall(to, counts, *kept,
                    of_topic.drops_records() ? "topic's retention" : "retention");
    }
    return {};
  }

  static std::string name_of(const Destination& to) {
    return fmt::format("queue '{}' in virtual host '{}'", to.name, to.vhost);
  }

  void add_shortfall(const Destination& to, const Counts& counts, std::uint64_t kept,
                     std::string_view cause) {
    add_loss(
        counts.stored - kept,
        fmt::format("{} holds only {} of its {} messages, because of its {}{}: raise the limit "
                    "or choose another name, and restore that queue again",
                    name_of(to), kept, counts.stored, cause, policies_text(counts.queue)));
  }

  void add_loss(std::uint64_t messages, std::string text) {
    arrivals_.restored -= messages;
    arrivals_.losses.push_back(std::move(text));
  }

  const Options& options_;
  const RestorePlan& plan_;
  const RestorePeriod period_;
  std::vector<Counts> counts_;  // by target
  TopicLimits topic_limits_;    // of the target
  Arrivals arrivals_;
};

}  // namespace

bool drops_oldest(const json::value& queue) {
  return dropping_limit(queue).has_value();
}

Checked<Arrivals> count_arrivals(const Options& options, const RestorePlan& plan,
                                 const SavedRecords& records, RestorePeriod period) {
  return ArrivalCheck(options, plan, period).run(records);
}

}  // namespace warren::ctl::backup
