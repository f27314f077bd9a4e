#include "broker/shovel/move.h"

#include <algorithm>

#include "broker/shovel/furnisher.h"
#include "broker/shovel/guard.h"
#include "broker/shovel/own_user.h"
#include "broker/shovel/survey.h"

namespace warren::shovel {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds short_round{3};
constexpr std::chrono::seconds learn_every{5};
constexpr int vain_rounds = 3;
constexpr std::chrono::milliseconds between_rounds{500};

class Move {
 public:
  // `plan` has the account that the destination has made for this run.
  Move(const MovePlan& plan, const Survey& source, const Survey& destination)
      : plan_(plan),
        notes_(plan.destination, source.cluster, destination.definitions),
        way_here_(plan.source, destination.cluster, source.definitions),
        furnisher_(plan.destination, notes_.turned(),
                   {[this](const std::string& text) { complain(text); },
                    [this](const std::string& text) { warn_once(text); }}),
        crew_({plan.from, plan.to, plan.window, plan.whole_ttl, plan.report}, notes_),
        guard_(plan.destination),
        were_there_(by_name(member(destination.definitions, "queues"))) {}

  Outcome<Moved> run(const json::value& definitions, bool places) {
    if (auto forgotten = notes_.forget_deleted(); !forgotten)
      return std::unexpected(forgotten.error());
    if (auto learnt = learn(definitions); !learnt) return std::unexpected(learnt.error());
    if (furnisher_.vhosts().empty())
      return fault("the source has no vhost '{}'", plan_.from.vhost.value_or("/"));
    Outcome<> done = prepare(places);
    if (done && !furnisher_.is_open()) done = fill();
    if (done && !furnisher_.is_open() && !crew_.is_stopped()) done = open();
    if (done && !crew_.is_stopped()) done = catch_up();
    if (done && !crew_.is_stopped()) done = follow();
    if (done && !crew_.is_stopped() && plan_.waits) done = look_back();
    crew_.go_home();
    if (done && crew_.is_stopped()) return Moved::stopped;
    if (done) done = furnisher_.tidy();
    if (!done) return std::unexpected(done.error());
    if (const std::uint64_t count = crew_.progress().detoured; count > 0)
      plan_.warn(
          fmt::format("{} messages show the exchange '{}', and have their own in the header "
                      "x-original-exchange",
                      count, detour));
    plan_.say(fmt::format("Done: {} messages have moved.", crew_.progress().moved));
    return complaints_.empty() ? Moved::all : Moved::in_part;
  }

 private:
  void complain(const std::string& text) {
    if (complaints_.insert(text).second) plan_.warn(text);
  }

  void warn_once(const std::string& text) {
    if (warnings_.insert(text).second) plan_.warn(text);
  }

  Outcome<> learn(const json::value& definitions) {
    json::value moving = movable(definitions, plan_.from.vhost);
    guard_.learn(moving);
    const std::set<QueueName> known = std::exchange(defined_, {});
    for (const auto& [name, queue] : by_name(member(moving, "queues"))) {
      defined_.insert(name);
      if (known.contains(name)) continue;
      if (text_at(member(queue, "arguments"), "x-queue-type") == "stream") {
        if (auto marked = mark(queue); !marked) return marked;
      } else if (flag_at(queue, "auto_delete")) {
        auto_delete_.insert(name);
      } else if (name.second.starts_with("amq.") && flag_at(queue, "durable")) {
        complain(title_of("queues", queue) +
                 " was named by the source, and no other broker takes "
                 "such a name; its messages stay at the source");
      }
    }
    return furnisher_.set_definitions(std::move(moving.get_object()));
  }

  void complain_of_held_back() {
    for (const auto& [name, why] : guard_.held_back())
      complain(why);
  }

  Outcome<> learn_again() {
    crew_.go_home();
    const auto definitions = plan_.source.get("definitions");
    return definitions ? learn(*definitions) : without_value(definitions);
  }

  Outcome<> prepare(bool places) {
    plan_.say(furnisher_.is_open()
                  ? "Going on after the turn: what the destination has stays as it is ..."
                  : "Bringing the definitions ...");
    if (auto brought = furnisher_.bring_accounts(); !brought) return brought;
    if (auto admitted = furnisher_.admit(plan_.to.account.user); !admitted) return admitted;
    for (const std::string& vhost : furnisher_.vhosts())
      if (auto entered = crew_.try_vhost(vhost); !entered) return entered;
    crew_.go_home();
    return furnisher_.prepare(places);
  }

  // A stream that the destination had may be the one that the source's is a copy of.
  Outcome<> mark(const json::value& definition) {
    const Queue stream = Queue::of(definition);
    const bool was_there = !were_there_.try_emplace({stream.vhost, stream.name}, definition).second;
    const Bookmark known = notes_.bookmark(stream).value_or(Bookmark());
    if (was_there && (known.is_new || known.next > 0 || known.sent > 0)) return {};
    // The source's bookmark is of an earlier stream of this name, and would skip the new one's.
    if (!was_there && way_here_.bookmark(stream))
      if (auto forgotten = way_here_.set(stream, {}); !forgotten) return forgotten;
    const std::uint64_t shared =
        was_there ? way_here_.bookmark(stream).value_or(Bookmark()).shared : 0;
    return notes_.set(stream, {.next = shared, .is_new = !was_there});
  }

  Outcome<std::vector<Queue>> list(const std::string& vhost) {
    const auto rows = list_queues(plan_.source, vhost);
    if (!rows) return std::unexpected(rows.error());
    std::vector<Queue> queues;
    for (const json::value& row : items_of(*rows))
      queues.push_back(Queue::of(row));
    const auto is_private = [](const Queue& one) {
      return one.exclusive || one.name.starts_with("amq.");
    };
    if (std::erase_if(queues, is_private) > 0 && !std::exchange(told_of_exclusive_, true))
      plan_.say("Exclusive and server-named queues belong to their clients, and do not move.");
    const auto is_new = [this](const Queue& one) {
      return !defined_.contains({one.vhost, one.name});
    };
    if (std::ranges::any_of(queues, is_new)) {
      Outcome<> done = learn_again();
      if (done) done = furnisher_.bring_queues();
      if (!done) return std::unexpected(done.error());
    }
    const Broker destination = furnisher_.ways(vhost).places ? Broker::warren : Broker::rabbitmq;
    if (auto judged = guard_.judge(vhost, destination, *rows, queues); !judged)
      return std::unexpected(judged.error());
    std::erase_if(queues, is_new);
    return queues;
  }

  Outcome<Findings> round() {
    Findings all;
    for (const std::string& vhost : furnisher_.vhosts()) {
      const auto queues = list(vhost);
      if (!queues) return std::unexpected(queues.error());
      if (queues->empty() || crew_.is_stopped()) continue;
      const Outcome<Findings> found = crew_.round(*queues, furnisher_.ways(vhost));
      if (!found) return found;
      all.found += found->found;
      all.missed += found->missed;
      all.left += found->left;
      for (const std::string& failure : found->failures)
        complain(failure + "; its messages stay at the source");
    }
    return all;
  }

  // Until a short round has taken all there was, or the backlog does not shrink: publishers keep up
  // with the move, or a queue's own consumer keeps it out.
  Outcome<> fill() {
    plan_.say("Moving the messages ...");
    std::uint64_t least = UINT64_MAX;
    for (int in_vain = 0; in_vain < vain_rounds && !crew_.is_stopped();) {
      const Clock::time_point start = Clock::now();
      const Outcome<Findings> round = this->round();
      if (!round) return without_value(round);
      if (round->missed == 0 && Clock::now() - start < short_round) break;
      in_vain += round->found >= least;
      least = std::min(least, round->found);
    }
    return {};
  }

  Outcome<> open() {
    Outcome<> done = learn_again();
    if (done) done = furnisher_.bring_accounts();
    return done ? furnisher_.open() : done;
  }

  // For the queues that waited for their bindings, and what has come since an earlier run.
  Outcome<> catch_up() {
    const Outcome<Findings> last = round();
    if (!last) return without_value(last);
    complain_of_held_back();
    if (!plan_.waits && last->missed > 0)
      plan_.warn(
          fmt::format("{} messages did not move: the source's consumers took them or keep the "
                      "move out, or their queue is full here. Run it again once that is over",
                      last->missed));
    Outcome<> done;
    // A later move in the other direction begins anew.
    for (const std::string& vhost : furnisher_.vhosts()) {
      if (done && !crew_.is_stopped()) done = way_here_.set_turned(vhost, false);
      if (done && !crew_.is_stopped()) done = notes_.set_turned(vhost, true);
    }
    return done;
  }

  // What a leaving consumer held comes back a moment later: so two quiet rounds end it.
  Outcome<> follow() {
    plan_.say(complaints_.empty()
                  ? "The destination has caught up. Turn the clients over now."
                  : "The destination has caught up, but for what the warnings name. Mend that, or "
                    "turn the clients over now.");
    crew_.follow();
    std::size_t told = 0;
    Clock::time_point learnt = Clock::now();
    for (int quiet = 0; plan_.waits && quiet < 2 && !crew_.is_stopped();) {
      const Outcome<std::size_t> clients = count_clients(plan_.source, furnisher_.vhosts());
      if (!clients) return std::unexpected(clients.error());
      if (std::exchange(told, *clients) != *clients && *clients > 0)
        plan_.say(fmt::format("Connections at the source: {}. What they publish follows.", told));
      if (Clock::now() - learnt > learn_every) {
        if (auto done = learn_again(); !done) return done;
        learnt = Clock::now();
      }
      const Outcome<Findings> found = round();
      if (!found) return std::unexpected(found.error());
      quiet = *clients + found->left == 0 ? quiet + 1 : 0;
      if (quiet < 2) crew_.rest(between_rounds);
    }
    return {};
  }

  // A queue deletes itself when its last consumer leaves, so not where it never had one.
  Outcome<> look_back() {
    complain_of_held_back();
    if (auto learnt = learn_again(); !learnt) return learnt;
    for (const auto& [vhost, name] : auto_delete_) {
      const std::string path = fmt::format("queues/{}/{}", escaped(vhost), escaped(name));
      const Outcome<json::value> here = plan_.destination.get(path);
      if (here && count_at(*here, "consumers").value_or(0) == 0 && !plan_.source.get(path))
        plan_.warn(
            fmt::format("the auto-delete queue '{}' in vhost '{}' is gone at the source, and "
                        "has no consumer here: delete it unless one is to come",
                        name, vhost));
    }
    return {};
  }

  const MovePlan& plan_;
  Notes notes_;
  Notes way_here_;  // of an earlier move in the other direction
  Furnisher furnisher_;
  Crew crew_;
  Guard guard_;
  std::map<QueueName, json::value> were_there_;  // at the destination
  std::set<QueueName> defined_, auto_delete_;    // at the source
  std::set<std::string> complaints_, warnings_;
  bool told_of_exclusive_ = false;
};

}  // namespace

Outcome<Moved> move_house(MovePlan plan) {
  const Outcome<Survey> source = Survey::of(plan.source);
  if (!source) return std::unexpected(source.error());
  // An earlier run may have given that user another password. It has brought the source's user.
  if (const auto who = plan.destination.ask("GET", "whoami"); who && who->status == 401) {
    const Account given = std::exchange(plan.destination.account, plan.source.account);
    if (!plan.destination.get("whoami")) plan.destination.account = given;
  }
  const Outcome<Survey> destination = Survey::of(plan.destination);
  if (!destination) return std::unexpected(destination.error());
  const Outcome<bool> places = is_warren(plan.destination);
  if (!places) return std::unexpected(places.error());
  if (plan.to.port == 0) plan.to.port = destination->amqp_port();
  if (auto made = become_own_user(plan.destination, *source, *destination, plan.from.vhost); !made)
    return std::unexpected(made.error());
  plan.to.account = plan.destination.account;
  const std::string own = "users/" + plan.to.account.user;
  Outcome<Moved> moved = plan.source.get(own)
                             ? fault("the source and the destination are the same cluster")
                             : Move(plan, *source, *destination).run(source->definitions, *places);
  if (const Outcome<> gone = plan.destination.remove(own); !gone && moved)
    plan.warn(fmt::format("delete the user '{}': {}", plan.to.account.user, gone.error()));
  return moved;
}

}  // namespace warren::shovel
