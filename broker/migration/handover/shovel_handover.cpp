#include "broker/migration/handover/shovel_handover.h"

#include <algorithm>
#include <utility>

#include "broker/shovel/definition.h"

namespace warren::migration {

namespace {

// How long the migration waits for backlogs, while it forwards nothing itself.
int backlog_polls(const HandoverContext& context) {
  return context.source.inventory.is_rabbitmq() ? 40 : 60;  // 10 s, or 15 s for slower counters
}

Outcome<> stop_shovel(const HandoverSide& side, const json::value& row) {
  if (!side.inventory.is_rabbitmq()) {
    const auto refusal = store_parameter(side.api, row, {{shovel::paused_key, true}});
    if (!refusal || refusal->empty()) return without_value(refusal);
  }
  return side.api.remove(parameter_path(row));
}

const char* stop_moment(const SourceShovel& one) {
  if (one.follows_publishers)
    return "at the end, when its successor runs, the clients have left, and its queue is empty";
  if (one.condition == StopCondition::none)
    return "at the cutover, when its successor runs at the destination";
  if (one.condition == StopCondition::remote_queue)
    return "when its successor runs and it has no backlog. To see that, this command logs in with "
           "its src-uri";
  return "when its successor runs and its queue is empty. Until then, messages may arrive twice";
}

constexpr const char* follower_consequence =
    ". Until it has moved, it misses what clients publish at the destination, and the links and "
    "shovels that may feed it stay too";

// For a shovel that stays at the source.
bool misses_messages(const SourceShovel& one) {
  return one.follows_publishers && one.is_running && !one.has_successor;
}

std::string backlog_warning(const SourceShovel& one) {
  return fmt::format(
      "{} runs at both ends{}: at the source, it may hold messages that would be lost with it. "
      "Delete it there when it has caught up",
      one.title, one.follows_publishers ? "" : ", so its messages may arrive twice");
}

}  // namespace

Outcome<> ShovelHandover::add_to_plan(HandoverPlan& plan) const {
  const Outcome<Shovels> all = await_survey();
  if (!all) return without_value(all);
  bool moves_at_cutover = false;
  for (const SourceShovel& one : *all) {
    if (is_paused_parameter(one.row)) continue;
    if (!one.obstacle.empty()) {
      plan.obstacles.push_back(fmt::format("The {} stays at the source: {}{}.", one.title,
                                           one.obstacle,
                                           misses_messages(one) ? follower_consequence : ""));
      continue;
    }
    if (one.condition == StopCondition::manual) {
      plan.obstacles.push_back(fmt::format(
          "The {} will run at both ends, because its backlog cannot be listed. Delete it at the "
          "source when it has caught up. Until then, messages may arrive twice.",
          one.title));
      continue;
    }
    plan.source_changes.push_back(fmt::format(
        "The {} is {} {}.", one.title,
        context_.source.inventory.is_rabbitmq() ? "deleted" : "paused", stop_moment(one)));
    moves_at_cutover |= !one.follows_publishers;
  }
  if (moves_at_cutover)
    plan.kill_risks.emplace_back(
        "A kill at the cutover can leave shovels running at both ends until the command is run "
        "again. They share the messages of a queue, and duplicate those of an exchange or a "
        "stream.");
  return {};
}

void ShovelHandover::load_parameters(const json::array& parameters) {
  loaded_.clear();
  for (const json::value& row : parameters)
    if (text_at(row, "component") == shovel::component) loaded_.insert(parameter_title(row));
}

bool ShovelHandover::has_work() const {
  return !draining_.empty() || std::ranges::any_of(loaded_, [this](const std::string& title) {
    return !left_.contains(title) && !started_.contains(title);
  });
}

Outcome<> ShovelHandover::start_followers() {
  if (!has_work()) return {};
  const Outcome<Shovels> all = survey();
  return all ? start(*all, true) : without_value(all);
}

std::string ShovelHandover::publisher_obstacle(const std::string& vhost) const {
  const auto found = left_followers_.find(vhost);
  if (found == left_followers_.end()) return "";
  return fmt::format("{} could then miss messages. Move or delete that one first", found->second);
}

Outcome<> ShovelHandover::run() {
  const Outcome<Shovels> all = survey();
  if (!all) return without_value(all);
  const std::size_t known = started_.size();
  Outcome<> done = start(*all, true);
  if (done) done = start(*all, false);
  if (done)
    done = stop_originals(started_among(*all, false),
                          started_.size() > known ? backlog_polls(context_) : 1);
  if (!done) return done;
  draining_.clear();
  for (const SourceShovel& one : started_among(*all, false)) {
    draining_.insert(one.title);
    context_.reporter.warn(backlog_warning(one) +
                           ", unless this command reports that it has moved");
  }
  return {};
}

Outcome<bool> ShovelHandover::finish(std::set<std::string> busy_vhosts) {
  const Outcome<Shovels> all = survey();
  if (!all) return std::unexpected(all.error());
  Outcome<> done = start(*all, true);
  if (done) done = start(*all, false);
  if (done) done = stop_originals(started_among(*all, false), backlog_polls(context_));
  if (done) done = stop_followers(*all, std::move(busy_vhosts));
  if (!done) return std::unexpected(done.error());
  if (!context_.reporter.keep_going()) return false;
  for (const SourceShovel& one : *all) {
    if (stopped_.contains(one.title) ||
        (is_paused_parameter(one.row) && loaded_.contains(one.title)) ||
        !left_.insert(one.title).second)
      continue;
    context_.reporter.report_omission(
        (started_.erase(one.title) > 0
             ? backlog_warning(one) +
                   (one.condition == StopCondition::manual ? ", and then" : ", or")
             : one.title + " is new, and has not moved:") +
        " run the command again");
  }
  return !stopped_.empty();
}

// Gives a shovel that was just created some time to start and to appear in the statistics.
Outcome<ShovelHandover::Shovels> ShovelHandover::await_survey() const {
  constexpr int max_polls = 40;
  const auto is_starting = [this](const SourceShovel& one) {
    return one.is_starting && !left_.contains(one.title);
  };
  Outcome<Shovels> all = survey_shovels(context_);
  for (int polls = 1;
       all && polls < max_polls && std::ranges::any_of(*all, is_starting) && context_.pause();
       ++polls)
    all = survey_shovels(context_);
  return all;
}

Outcome<ShovelHandover::Shovels> ShovelHandover::survey() {
  Outcome<Shovels> all = await_survey();
  if (!all) return all;
  stopped_.clear();
  for (const SourceShovel& one : *all) {
    if (one.is_own_client) own_clients_.insert("Shovel " + one.name);
    if (!one.has_successor || !one.obstacle.empty()) started_.erase(one.title);
  }
  return all;
}

Outcome<> ShovelHandover::start(const Shovels& all, bool followers) {
  if (!context_.reporter.keep_going()) return {};
  Shovels stored;
  for (const SourceShovel& one : all) {
    if (one.follows_publishers != followers || left_.contains(one.title) ||
        started_.contains(one.title) || !(one.row.is_null() || loaded_.contains(one.title)))
      continue;
    Outcome<std::string> why = one.obstacle;
    if (why->empty() && !one.has_successor && !followers && one.feeds_exchange)
      why = publisher_obstacle(one.to.vhost);
    // Storing a successor again would restart it, and delete its private queue.
    if (why->empty() && !one.has_successor)
      why = store_parameter(context_.destination.api, one.successor);
    if (!why) return without_value(why);
    if (why->empty())
      stored.push_back(one);
    else if (auto left = leave(one, *why); !left)
      return left;
  }
  if (stored.empty()) return {};
  const auto problems = context_.await_start([&] { return find_problems(stored); });
  if (!problems) return without_value(problems);
  for (const SourceShovel& one : stored) {
    if (!problems->contains(one.title)) {
      started_[one.title] = {};
      continue;
    }
    // The successor from an earlier run may have messages that the original never got.
    const bool is_kept = one.has_successor && one.follows_publishers;
    Outcome<> done = is_kept ? Outcome<>() : stop_shovel(context_.destination, one.successor);
    if (done)
      done = leave(one, fmt::format("it did not start at the destination ({}). Remove the cause, "
                                    "and run the command again",
                                    problems->at(one.title).reason));
    if (!done) return done;
  }
  return {};
}

Outcome<StartProblems> ShovelHandover::find_problems(const Shovels& shovels) const {
  const Outcome<json::value> statuses = context_.destination.api.get("shovels");
  if (!statuses) return std::unexpected(statuses.error());
  StartProblems problems;
  for (const SourceShovel& one : shovels) {
    const json::value status = shovel_status(*statuses, one.row);
    const std::string reason = text_at(status, "reason");
    if (!is_connected_shovel(status))
      problems[one.title] = {reason.empty() ? "it is not connected" : reason,
                             text_at(status, "state") == "terminated"};
  }
  return problems;
}

ShovelHandover::Shovels ShovelHandover::started_among(const Shovels& all, bool followers) const {
  Shovels started;
  for (const SourceShovel& one : all)
    if (one.follows_publishers == followers && started_.contains(one.title)) started.push_back(one);
  return started;
}

// Includes those whose successor has failed since it started.
Outcome<ShovelHandover::Shovels> ShovelHandover::with_backlog(const Shovels& shovels) {
  const Outcome<StartProblems> problems = find_problems(shovels);
  if (!problems) return std::unexpected(problems.error());
  Shovels waiting;
  for (const SourceShovel& one : shovels) {
    ShovelBacklog& backlog = started_.at(one.title);
    Outcome<bool> is_done = false;
    if (problems->contains(one.title)) {
      backlog = {};
      context_.reporter.warn(fmt::format("{} has failed at the destination: {}", one.title,
                                         problems->at(one.title).reason));
    } else {
      is_done = backlog.is_forwarded(context_, one);
    }
    if (!is_done) return std::unexpected(is_done.error());
    if (!*is_done) waiting.push_back(one);
  }
  return waiting;
}

Outcome<> ShovelHandover::stop_originals(Shovels shovels, int max_polls) {
  for (int polls = 0; !shovels.empty() && polls < max_polls; ++polls) {
    if (polls > 0 && !context_.pause()) break;
    Outcome<Shovels> waiting = with_backlog(shovels);
    if (!waiting) return without_value(waiting);
    for (const SourceShovel& one : shovels)
      if (std::ranges::count(*waiting, one.title, &SourceShovel::title) == 0)
        if (auto stopped = stop_original(one); !stopped) return stopped;
    shovels = *std::move(waiting);
    std::erase_if(shovels, [](const auto& one) { return one.condition == StopCondition::manual; });
  }
  return {};
}

// One of them may feed another, so none is stopped before all have had time to become empty.
Outcome<> ShovelHandover::stop_followers(const Shovels& all, std::set<std::string> busy_vhosts) {
  Shovels ready = started_among(all, true);
  if (ready.empty()) return {};
  Outcome<Shovels> waiting;
  for (int polls = 0, empty = 0; empty < 2 && polls < backlog_polls(context_); ++polls) {
    if (!context_.pause()) return {};
    waiting = with_backlog(ready);
    if (!waiting) return without_value(waiting);
    empty = waiting->empty() ? empty + 1 : 0;
  }
  const auto is_among = [](const Shovels& some, const SourceShovel& one) {
    return std::ranges::count(some, one.title, &SourceShovel::title) > 0;
  };
  const auto must_stay = [&](const SourceShovel& one) {
    return is_among(*waiting, one) || busy_vhosts.contains(one.from.vhost);
  };
  // Each shovel that stays is a publisher, for which further ones may have to stay.
  do {
    for (const SourceShovel& one : all)
      if (one.feeds_exchange && !stopped_.contains(one.title) && !is_among(ready, one))
        busy_vhosts.insert(one.to.vhost);
  } while (std::erase_if(ready, must_stay) > 0);
  for (const SourceShovel& one : started_among(all, true)) {
    if (is_among(ready, one) || is_among(*waiting, one)) continue;
    started_.erase(one.title);
    left_.insert(one.title);
    context_.reporter.report_omission(fmt::format(
        "{} runs at both ends, because clients, links or other shovels may still publish to vhost "
        "'{}' at the source. Run the command again when they have left",
        one.title, one.from.vhost));
  }
  return stop_originals(std::move(ready), 1);
}

Outcome<> ShovelHandover::stop_original(const SourceShovel& one) {
  if (const Outcome<> stopped = stop_shovel(context_.source, one.row); !stopped)
    return fault("{} may be running at both ends: {}", one.title, stopped.error());
  started_.erase(one.title);
  stopped_.insert(one.title);
  context_.reporter.inform(fmt::format(
      "The {} has moved to the destination{}.", one.title,
      one.row == one.successor ? "" : ", with a URI without a host in place of the source's"));
  return {};
}

Outcome<> ShovelHandover::leave(const SourceShovel& one, const std::string& why) {
  const Outcome<bool> is_copied = one.row.is_null() ? false : context_.copy_paused(one.successor);
  if (!is_copied || (*is_copied && is_paused_parameter(one.row))) return without_value(is_copied);
  left_.insert(one.title);
  if (misses_messages(one)) left_followers_.emplace(one.from.vhost, one.title);
  context_.reporter.report_omission(fmt::format("{} has not moved: {}{}", one.title, why,
                                                misses_messages(one) ? follower_consequence : ""));
  return {};
}

}  // namespace warren::migration
