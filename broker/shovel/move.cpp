#include "broker/shovel/move.h"

#include <algorithm>
#include <random>

#include "broker/shovel/furnisher.h"

namespace warren::shovel {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds short_round{3};
constexpr int vain_rounds = 3;
constexpr std::chrono::milliseconds between_rounds{500};

std::string random_hex(int words) {
  std::random_device random;
  std::string text;
  while (words-- > 0)
    text += fmt::format("{:08x}", random());
  return text;
}

// Of the node that answers. 0: it names none.
std::uint16_t amqp_port_of(const json::value& overview) {
  for (const json::value& listener : items_of(member(overview, "listeners")))
    if (text_at(listener, "protocol") == "amqp" &&
        text_at(listener, "node") == text_at(overview, "node"))
      return static_cast<std::uint16_t>(count_at(listener, "port").value_or(0));
  return 0;
}

// A broker before the move touches it.
struct Survey {
  json::value overview, definitions;

  static Outcome<Survey> of(const Api& api) {
    auto overview = api.get("overview");
    if (!overview) return std::unexpected(overview.error());
    auto definitions = api.get("definitions");
    if (!definitions) return std::unexpected(definitions.error());
    return Survey{*std::move(overview), *std::move(definitions)};
  }
  std::string cluster() const { return text_at(overview, "cluster_name"); }
};

// A Warren that does not know placements would route each message by its bindings.
Outcome<bool> is_warren(const Api& api) {
  const Outcome<Api::Answer> own = api.ask("GET", "warren/status");
  if (!own) return std::unexpected(own.error());
  if (own->status == 404) return false;
  const json::value flags = api.get("feature-flags").value_or(nullptr);
  const auto is_off = [](const json::value& flag) { return text_at(flag, "state") != "enabled"; };
  if (api.get("shovels") && std::ranges::none_of(items_of(flags), is_off)) return true;
  return fault(
      "the destination is too old for a move: upgrade all its nodes, then run "
      "'warrenctl enable_feature_flag all'");
}

using QueueName = std::pair<std::string, std::string>;  // vhost and name

std::set<QueueName> queues_in(const json::value& definitions) {
  std::set<QueueName> names;
  for (const json::value& queue : items_of(member(definitions, "queues")))
    names.emplace(text_at(queue, "vhost"), text_at(queue, "name"));
  return names;
}

class Move {
 public:
  // `plan` has the account that the destination has made for this run.
  Move(const MovePlan& plan, const Survey& source, const Survey& destination)
      : plan_(plan),
        notes_(plan.destination, source.cluster(), destination.definitions),
        way_here_(plan.source, destination.cluster(), source.definitions),
        furnisher_(plan.destination, [this](const std::string& text) { complain(text); }),
        crew_({plan.from, plan.to, plan.window, plan.whole_ttl, plan.report}, notes_),
        were_there_(queues_in(destination.definitions)) {}

  Outcome<Moved> run(const json::value& definitions, bool places) {
    if (auto learnt = learn(definitions); !learnt) return std::unexpected(learnt.error());
    if (furnisher_.vhosts().empty())
      return fault("the source has no vhost '{}'", plan_.from.vhost.value_or("/"));
    Outcome<> done = prepare(places);
    if (done && !notes_.is_turned()) done = fill();
    if (done && !notes_.is_turned() && !crew_.is_stopped()) done = open();
    if (done && !crew_.is_stopped()) done = follow();
    crew_.go_home();
    if (done && crew_.is_stopped()) return Moved::stopped;
    if (done) done = furnisher_.tidy();
    if (done) done = notes_.set_turned(false);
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

  Outcome<> learn(const json::value& definitions) {
    json::value moving = movable(definitions, plan_.from.vhost);
    defined_ = queues_in(moving);
    for (const json::value& queue : items_of(member(moving, "queues")))
      if (text_at(member(queue, "arguments"), "x-queue-type") == "stream")
        if (auto marked = mark(Queue::of(queue)); !marked) return marked;
    furnisher_.set_definitions(std::move(moving.get_object()));
    return {};
  }

  Outcome<> learn_again() {
    crew_.go_home();
    const auto definitions = plan_.source.get("definitions");
    return definitions ? learn(*definitions) : without_value(definitions);
  }

  Outcome<> prepare(bool places) {
    const bool filling = !notes_.is_turned();
    plan_.say(filling ? "Bringing the definitions ..." : "Going on after the turn ...");
    if (filling)
      if (auto brought = furnisher_.bring_accounts(); !brought) return brought;
    if (auto admitted = furnisher_.admit(plan_.to.account.user); !admitted) return admitted;
    for (const std::string& vhost : furnisher_.vhosts())
      if (auto entered = crew_.try_vhost(vhost); !entered) return entered;
    crew_.go_home();
    return furnisher_.prepare(places, filling);
  }

  // A stream that the destination had may be the one that the source's is a copy of.
  Outcome<> mark(const Queue& stream) {
    const bool was_there = !were_there_.emplace(stream.vhost, stream.name).second;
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
    const auto rows = plan_.source.get(
        fmt::format("queues/{}?columns=vhost,name,type,exclusive,auto_delete,arguments,"
                    "effective_policy_definition",
                    escaped(vhost)));
    if (!rows) return std::unexpected(rows.error());
    std::vector<Queue> queues;
    for (const json::value& row : items_of(*rows))
      queues.push_back(Queue::of(row));
    if (std::erase_if(queues, std::mem_fn(&Queue::exclusive)) > 0 &&
        !std::exchange(told_of_exclusive_, true))
      plan_.say("Exclusive queues belong to their connections, and do not move.");
    const auto is_new = [this](const Queue& one) {
      return !defined_.contains({one.vhost, one.name});
    };
    if (std::ranges::any_of(queues, is_new)) {
      Outcome<> done = learn_again();
      if (done) done = furnisher_.bring_queues();
      if (!done) return std::unexpected(done.error());
    }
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
    if (done) done = furnisher_.open();
    if (!done) return done;
    const Outcome<Findings> last = round();  // for the queues that waited for their bindings
    if (!last) return without_value(last);
    if (!plan_.waits && last->missed > 0)
      plan_.warn(
          fmt::format("{} messages did not move: the source's consumers took them, or keep the "
                      "move out. Run it again once these have left",
                      last->missed));
    return !crew_.is_stopped() ? notes_.set_turned(true) : done;
  }

  // What a leaving consumer held comes back a moment later: so two quiet rounds end it.
  Outcome<> follow() {
    plan_.say(complaints_.empty()
                  ? "The destination has caught up. Turn the clients over now."
                  : "The destination has caught up, but for what the warnings name. Mend that, or "
                    "turn the clients over now.");
    std::size_t told = 0;
    for (int quiet = 0; plan_.waits && quiet < 2 && !crew_.is_stopped();) {
      const Outcome<std::size_t> clients = count_clients(plan_.source, furnisher_.vhosts());
      if (!clients) return std::unexpected(clients.error());
      if (std::exchange(told, *clients) != *clients && *clients > 0)
        plan_.say(fmt::format("Connections at the source: {}. What they publish follows.", told));
      const Outcome<Findings> found = round();
      if (!found) return std::unexpected(found.error());
      quiet = *clients + found->left == 0 ? quiet + 1 : 0;
      if (quiet < 2) crew_.rest(between_rounds);
    }
    return {};
  }

  const MovePlan& plan_;
  Notes notes_;
  Notes way_here_;  // of an earlier move in the other direction
  Furnisher furnisher_;
  Crew crew_;
  std::set<QueueName> were_there_, defined_;  // at the destination; by the source
  std::set<std::string> complaints_;
  bool told_of_exclusive_ = false;
};

// The move works as a user of its own: the import may change any other's password, and only an
// impersonator may publish another user's user_id. To delete those of earlier runs ends them too.
Outcome<> make_account(MovePlan& plan, const Survey& destination) {
  const Account own{fmt::format("{}-{}", detour, random_hex(1)), random_hex(4)};
  const json::object user{{"password", own.password}, {"tags", "administrator,impersonator"}};
  if (auto made = plan.destination.put("users/" + own.user, user); !made) return made;
  plan.to.account = plan.destination.account = own;
  for (const json::value& earlier : items_of(member(destination.definitions, "users")))
    if (const std::string name = text_at(earlier, "name");
        name.starts_with(detour) && name.size() == own.user.size())
      (void)plan.destination.remove("users/" + escaped(name));
  return {};
}

}  // namespace

Outcome<Moved> move_house(MovePlan plan) {
  const Outcome<Survey> source = Survey::of(plan.source);
  if (!source) return std::unexpected(source.error());
  // An earlier run may have given that user the source's password.
  if (const auto who = plan.destination.ask("GET", "whoami");
      who && who->status == 401 && plan.destination.account.user == plan.source.account.user)
    plan.destination.account = plan.source.account;
  const Outcome<Survey> destination = Survey::of(plan.destination);
  if (!destination) return std::unexpected(destination.error());
  const Outcome<bool> places = is_warren(plan.destination);
  if (!places) return std::unexpected(places.error());
  if (plan.to.port == 0) plan.to.port = amqp_port_of(destination->overview);
  if (auto made = make_account(plan, *destination); !made) return std::unexpected(made.error());
  const std::string own = "users/" + plan.to.account.user;
  Outcome<Moved> moved = plan.source.get(own)
                             ? fault("the source and the destination are the same cluster")
                             : Move(plan, *source, *destination).run(source->definitions, *places);
  if (const Outcome<> gone = plan.destination.remove(own); !gone && moved)
    plan.warn(fmt::format("delete the user '{}': {}", plan.to.account.user, gone.error()));
  return moved;
}

}  // namespace warren::shovel
