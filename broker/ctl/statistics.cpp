// The verbs that show what nodes count and what happens on one, and those that set counts to 0.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <cstdio>
#include <thread>

#include "broker/base/pattern.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr char events_path[] = "/api/warren/node/events";
constexpr std::chrono::milliseconds ask_every{200};

// The answer's warnings name the nodes that it lacks.
Answer ask_all_nodes(const Options& options, const Call& call) {
  auto reply = ask(options.target, call, options.timeout);
  if (!reply) return std::unexpected(report_unreachable(options, reply.error()));
  if (reply->status >= 300) return std::unexpected(report_refusal(options, *reply));
  for (const std::string& warning : reply->warnings)
    fmt::print(stderr, "Warning: {}\n", warning);
  return std::move(reply->body);
}

std::string size_text(std::int64_t octets) {
  if (octets >= 1'000'000) return fmt::format("{}MB", octets / 1'000'000);
  return octets >= 1000 ? fmt::format("{}KB", octets / 1000) : fmt::format("{}B", octets);
}

// 0: the range is open at that end.
std::string range_text(std::int64_t above, std::int64_t up_to) {
  if (above == 0) return "below " + size_text(up_to);
  if (up_to == 0) return "above " + size_text(above);
  return fmt::format("between {} and {}", size_text(above), size_text(up_to));
}

int message_size_stats(const Options& options) {
  say(options, fmt::format("Gathering message size statistics across the cluster using node {} ...",
                           node_name(options)));
  const Answer ranges = ask_all_nodes(options, {"GET", "/api/warren/message-sizes", ""});
  if (!ranges) return ranges.error();
  std::int64_t all = 0;
  for (const json::value& range : list_at(*ranges))
    all += number_at(range, "count");
  Table table{{"Message Size", "Count", "Percentage"}, {}};
  std::int64_t above = 0;
  for (const json::value& range : list_at(*ranges)) {
    const std::int64_t count = number_at(range, "count"), up_to = number_at(range, "up_to");
    const double share = all == 0 ? 0 : 100 * static_cast<double>(count) / static_cast<double>(all);
    table.rows.push_back({json::value(range_text(std::exchange(above, up_to), up_to)), count,
                          json::value(fmt::format("{:.2f}", share))});
  }
  return show(options, table, Formatter::pretty_table);
}

void print_events(const json::value& answer, const Pattern& wanted) {
  if (is_true(answer, "gap"))
    fmt::print(stderr, "Events are missing here: the node keeps them for a short while only.\n");
  for (const json::value& event : list_at(answer, "events"))
    if (wanted.found_in(text_at(event, "event"))) fmt::print("{}\n", json::serialize(event));
  std::fflush(stdout);
}

int consume_event_stream(const Options& options) {
  using Clock = std::chrono::steady_clock;
  const auto wanted = Pattern::compile(options.value("--pattern").value_or(".*"));
  if (!wanted) return report_usage("--pattern: " + wanted.error().text);
  const std::int64_t duration_s = options.number("--duration", -1);
  Answer news = fetch(options, events_path);
  const auto began = Clock::now();
  while (news &&
         (duration_s < 0 || (Clock::now() - began) / std::chrono::seconds(1) < duration_s)) {
    std::this_thread::sleep_for(ask_every);
    news = fetch(options, fmt::format("{}?from={}", events_path, number_at(*news, "next")));
    if (news) print_events(*news, *wanted);
  }
  return code_of(news);
}

// `banner` has a place for the node's name.
int reset_on_node(const Options& options, std::string_view resource, std::string_view banner) {
  const Answer node = fetch(options, own_node);
  if (!node) return node.error();
  const std::string name = text_at(*node, "name");
  say(options, fmt::format(fmt::runtime(banner), name));
  return erase(options, path_of(resource, {name}),
               {"the node has not joined its cluster yet", exit_unavailable});
}

int reset_stats_db(const Options& options) {
  if (!options.has("--all"))
    return reset_on_node(options, "reset", "Resetting statistics database on node {}");
  say(options, "Resetting statistics database in all nodes");
  return code_of(ask_all_nodes(options, {"DELETE", "/api/reset", ""}));
}

int reset_node_auth_attempt_metrics(const Options& options) {
  return reset_on_node(options, "auth/attempts", "Reset auth attempt metrics on node {} ...");
}

constexpr Verb verbs[] = {
    {"message_size_stats", "How large the messages were that the cluster's nodes have received", "",
     0, 0, message_size_stats},
    {"consume_event_stream", "What happens on the node, a line of JSON for each event",
     "[-d|--duration N] [--pattern P]", 0, 0, consume_event_stream},
    {"reset_stats_db", "Sets the node's message counts to 0 and forgets its samples", "[--all]", 0,
     0, reset_stats_db, Prints::nothing},
    {"reset_node_auth_attempt_metrics", "Sets its counts of logins to 0", "", 0, 0,
     reset_node_auth_attempt_metrics, Prints::nothing},
};

}  // namespace

std::span<const Verb> statistics_verbs() {
  return verbs;
}

}  // namespace warren::ctl
