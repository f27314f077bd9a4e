#include "broker/shovel/move.h"

#include <algorithm>
#include <boost/crc.hpp>
#include <random>

#include "broker/shovel/furnisher.h"
#include "broker/shovel/limits.h"

namespace warren::shovel {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds short_round{3};
constexpr std::chrono::seconds learn_every{5};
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

// Names repeat: in containers many a cluster is called rabbit@rabbitmq.
Outcome<std::string> cluster_id(const Api& api, const json::value& overview) {
  const bool is_warren = text_at(overview, "product_name") == "Warren";
  const Outcome<Api::Answer> answer =
      api.ask("GET", is_warren ? "warren/status" : "global-parameters/internal_cluster_id");
  if (!answer) return std::unexpected(answer.error());
  const std::string id = text_at(answer->body, is_warren ? "cluster_id" : "value");
  return id.empty() ? text_at(overview, "cluster_name") : id;
}

// A broker before the move touches it.
struct Survey {
  std::string cluster;
  json::value overview, definitions;

  static Outcome<Survey> of(const Api& api) {
    auto overview = api.get("overview");
    if (!overview) return std::unexpected(overview.error());
    auto definitions = api.get("definitions");
    if (!definitions) return std::unexpected(definitions.error());
    auto cluster = cluster_id(api, *overview);
    if (!cluster) return std::unexpected(cluster.error());
    return Survey{*std::move(cluster), *std::move(overview), *std::move(definitions)};
  }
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

std::map<QueueName, json::value> by_name(const json::value& rows) {
  std::map<QueueName, json::value> queues;
  for (const json::value& queue : items_of(rows))
    queues.emplace(QueueName(text_at(queue, "vhost"), text_at(queue, "name")), queue);
  return queues;
}

// With its statistics RabbitMQ lists a policy some seconds late. Without them it lists none before
// 4.2.5, nor where management.enable_queue_totals is set.
Outcome<json::value> list_queues(const Api& api, const std::string& vhost) {
  const std::string path = fmt::format(
      "queues/"
      "{}?columns=vhost,name,type,durable,exclusive,auto_delete,arguments,effective_policy_"
      "definition",
      escaped(vhost));
  const auto lacks_policy = [](const json::value& row) {
    return member(row, "effective_policy_definition").is_null();
  };
  Outcome<json::value> rows = api.get(path + "&disable_stats=true");
  if (rows && std::ranges::any_of(items_of(*rows), lacks_policy)) return api.get(path);
  return rows;
}

Outcome<json::array> list_policies(const Api& api, const std::string& vhost) {
  json::array all;
  for (const std::string kind : {"policies/", "operator-policies/"}) {
    const Outcome<json::value> rows = api.get(kind + escaped(vhost));
    if (!rows) return std::unexpected(rows.error());
    all.insert(all.end(), items_of(*rows).begin(), items_of(*rows).end());
  }
  return all;
}

class Move {
 public:
  // `plan` has the account that the destination has made for this run.
  Move(const MovePlan& plan, const Survey& source, const Survey& destination)
      : plan_(plan),
        notes_(plan.destination, source.cluster, destination.definitions),
        way_here_(plan.source, destination.cluster, source.definitions),
        furnisher_(plan.destination, notes_.turned(),
                   [this](const std::string& text) { complain(text); }),
        crew_({plan.from, plan.to, plan.window, plan.whole_ttl, plan.report}, notes_),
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

  Outcome<> learn(const json::value& definitions) {
    json::value moving = movable(definitions, plan_.from.vhost);
    policies_ = policies_of(moving);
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

  // In every round: limits change at both ends.
  Outcome<> judge_limits(const std::string& vhost, const json::value& at_source,
                         std::vector<Queue>& queues) {
    const Outcome<json::value> rows = list_queues(plan_.destination, vhost);
    if (!rows) return without_value(rows);
    const Outcome<json::array> policies = list_policies(plan_.destination, vhost);
    if (!policies) return without_value(policies);
    const Limits limits(*policies, policies_,
                        furnisher_.ways(vhost).places ? Broker::warren : Broker::rabbitmq);
    const auto here = by_name(*rows);
    std::erase_if(held_back_, [&](const auto& one) { return one.first.first == vhost; });
    for (const auto& [name, queue] : by_name(at_source))
      if (const auto found = here.find(name); found != here.end() && !flag_at(queue, "exclusive"))
        if (const std::string_view why = limits.stricter_by(found->second, queue); !why.empty())
          held_back_[name] = fmt::format(
              "{} could lose messages by its {} at the destination; they stay at the source",
              title_of("queues", queue), why);
    for (Queue& queue : queues)
      if (const auto found = here.find({vhost, queue.name}); found != here.end())
        queue.buries_refused = limits.buries_refused(found->second);
    return {};
  }

  void complain_of_held_back() {
    for (const auto& [name, why] : held_back_)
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
    if (auto judged = judge_limits(vhost, *rows, queues); !judged)
      return std::unexpected(judged.error());
    std::erase_if(queues, [&](const Queue& one) {
      return is_new(one) || held_back_.contains({one.vhost, one.name});
    });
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
  std::map<QueueName, json::value> were_there_;  // at the destination
  std::set<QueueName> defined_, auto_delete_;    // at the source
  json::array policies_;                         // of the source
  std::map<QueueName, std::string> held_back_;   // and why
  std::set<std::string> complaints_;
  bool told_of_exclusive_ = false;
};

std::string short_hash(const std::string& text) {
  boost::crc_32_type crc;
  crc.process_bytes(text.data(), text.size());
  return fmt::format("{:08x}", crc.checksum());
}

// The move works as a user of its own: the import may change any other's password, and only an
// impersonator may publish another user's user_id. To delete those of earlier runs that read the
// same queues ends them too.
Outcome<> make_account(MovePlan& plan, const Survey& source, const Survey& destination) {
  const std::string of_source = fmt::format("{}-{}-", detour, short_hash(source.cluster));
  const std::string of_all = of_source + "all-";
  const std::string prefix =
      plan.from.vhost ? of_source + short_hash(*plan.from.vhost) + "-" : of_all;
  const Account own{prefix + random_hex(1), random_hex(4)};
  const json::object user{{"password", own.password}, {"tags", "administrator,impersonator"}};
  if (auto made = plan.destination.put("users/" + own.user, user); !made) return made;
  plan.to.account = plan.destination.account = own;
  for (const json::value& earlier : items_of(member(destination.definitions, "users")))
    if (const std::string name = text_at(earlier, "name");
        name.starts_with(plan.from.vhost ? prefix : of_source) || name.starts_with(of_all))
      (void)plan.destination.remove("users/" + escaped(name));
  return {};
}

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
  if (plan.to.port == 0) plan.to.port = amqp_port_of(destination->overview);
  if (auto made = make_account(plan, *source, *destination); !made)
    return std::unexpected(made.error());
  const std::string own = "users/" + plan.to.account.user;
  Outcome<Moved> moved = plan.source.get(own)
                             ? fault("the source and the destination are the same cluster")
                             : Move(plan, *source, *destination).run(source->definitions, *places);
  if (const Outcome<> gone = plan.destination.remove(own); !gone && moved)
    plan.warn(fmt::format("delete the user '{}': {}", plan.to.account.user, gone.error()));
  return moved;
}

}  // namespace warren::shovel
