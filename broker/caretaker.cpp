#include "broker/caretaker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>
#include <unistd.h>
#include <algorithm>
#include <future>
#include <set>
#include <utility>

#include "broker/catalog/command_codec.h"
#include "broker/cluster/survey.h"
#include "broker/inspect/node/node_answers.h"
#include "broker/resource_watch.h"
#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"
#include "broker/runtime/system_clock.h"

namespace warren {

namespace {

constexpr Milliseconds look_every{1000}, time_limit{5000};
constexpr Milliseconds tell_after{5000}, tell_every{30000};
constexpr std::size_t most_names = 100;
constexpr char has_left[] =
    "this node has left the cluster: start it again, and it joins as a new node";
constexpr char joined_meanwhile[] = "another node has joined this one: the reset is called off";

std::unexpected<Error> refuse(std::string why) {
  return fail(ReplyCode::precondition_failed, std::move(why));
}

void tell_what_waits(const Result<http::Losses>& losses) {
  if (!losses || losses->groups.empty()) return;
  std::vector<std::string> nodes, queues;
  losses->catalog->for_each_node([&](const catalog::NodeInfo& node) {
    if (std::ranges::count(losses->survivors, node.id) == 0) nodes.push_back(node.name);
  });
  const bool all_wait = losses->groups.contains(catalog_group_id);
  std::size_t count = 0;
  losses->catalog->visit_queues([&](const catalog::QueueInfo& queue) {
    if (!queue.hidden() && (all_wait || losses->groups.contains(queue.group)) &&
        count++ < most_names)
      queues.push_back(fmt::format("'{}' in vhost '{}'", queue.name, queue.vhost));
  });
  runtime::log_warning(
      "{} groups have no majority: start the nodes that are away ({}) with their disks, and "
      "nothing is lost. {} queues wait: {}",
      losses->groups.size(), fmt::join(nodes, ", "), count, fmt::join(queues, ", "));
}

}  // namespace

Caretaker::Caretaker(Parts parts, peers::Guard& guard)
    : with_(std::move(parts)), secret_(guard, with_.standing, with_.folder) {}

void Caretaker::on_loaded(cluster::Belonging belonging, const cluster::Lanes& lanes) {
  belonging_ = std::move(belonging);
  lanes_ = &lanes;
  with_.wire.answers().on<peers::Recover>([this](const auto& request, const auto& respond) {
    later([=, this] {
      proto::RecoverReply reply;
      reply.set_accepted(take(cluster::decode_recovery(request.command())));
      respond(reply);
    });
  });
}

void Caretaker::later(std::function<void()> task) {
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
}

template <typename Value>
void Caretaker::as_member(Done<Value> done, std::function<void()> task) {
  later([this, done = std::move(done), task = std::move(task)] {
    if (lanes_ != nullptr && fate_ == Fate::serves) return task();
    done(fail(ReplyCode::internal_error, "it is in no cluster: " + with_.standing.waiting_for()));
  });
}

Fate Caretaker::look() {
  std::unique_lock lock(mutex_);
  const auto tasks = std::exchange(tasks_, {});
  lock.unlock();
  for (const auto& task : tasks)
    task();
  with_.answers.set_secret_alarm(secret_.look());
  const auto catalog = with_.standing.catalog();
  if (fate_ == Fate::serves && lanes_ != nullptr && runtime::boot_now() >= look_at_)
    look_at_cluster(catalog ? catalog->roster() : catalog::Roster());
  return fate_;
}

void Caretaker::look_at_cluster(const catalog::Roster& roster) {
  const BootTime now = runtime::boot_now();
  look_at_ = now + (roster.nodes.empty() ? look_every / 10 : look_every);
  call_off_reset();
  const bool routes = now < with_.standing.routes_until.load();
  // At the second look: `warrenctl leave` may be asking this very node how far it is.
  const bool may_stop = routes && roster.may_stop(with_.standing.self);
  if (std::exchange(may_stop_, may_stop) && may_stop) return retire(has_left);
  if (!joined_ && roster.settled() && with_.answers.not_serving_reason().empty()) {
    joined_ = true;
    with_.folder.end_join();
  }
  const bool misses_nodes = with_.wire.reachable_nodes().size() < roster.nodes.size();
  if (misses_nodes || !routes) ask_whether_it_belongs(roster);
  const bool is_well = !misses_nodes && (roster.settled() || !roster.layout.changed);
  if (is_well || tell_at_ == never) tell_at_ = now + tell_after;
  if (now < tell_at_) return;
  tell_at_ = now + tell_every;
  survey(tell_what_waits);
}

// Also with a lease: nodes that a recovery has left behind can be a majority of the old cluster.
void Caretaker::ask_whether_it_belongs(const catalog::Roster& roster) {
  std::set<std::string> addresses(with_.member.seeds.begin(), with_.member.seeds.end());
  for (const catalog::NodeInfo& node : roster.nodes)
    addresses.insert(node.address);
  for (const cluster::ConfiguredNode& node : with_.member.configured)
    addresses.insert(node.address);
  addresses.erase(with_.member.self.address);
  for (const std::string& address : addresses)
    with_.wire.ask<peers::Probe>(address, {}, look_every, [this](const auto& reply) {
      if (reply) later([this, told = *reply] { on_probed(told); });
    });
}

// Both verdicts are for ever, so even a node whose catalog lags may give them.
void Caretaker::on_probed(const proto::ProbeReply& reply) {
  const NodeId self = with_.standing.self;
  // A survivor that has missed the order takes it now, unless it serves with the others again.
  const auto order = cluster::decode_recovery(reply.recovery());
  if (order && std::ranges::count(order->survivors, self) != 0 &&
      runtime::boot_now() >= with_.standing.routes_until.load() && take(order))
    return;
  const bool superseded = std::ranges::count(reply.former_ids(), belonging_.cluster_id) != 0;
  const bool forgotten =
      reply.cluster_id() == belonging_.cluster_id && reply.last_node() >= self.value &&
      std::ranges::count(reply.members(), self.value, &proto::NodeAddress::node) == 0;
  if (fate_ != Fate::serves || !(superseded || forgotten)) return;
  const auto aside =
      plan_join(superseded ? DataFolder::OldStore::kept : DataFolder::OldStore::forgotten, reply);
  if (!aside) return retire("this node is no member any more, and " + aside.error().text);
  if (superseded)
    return retire(
        "the cluster was recovered by force without this node, which serves nobody: start it "
        "again, and it keeps its data in " +
        *aside + " and joins as a new node");
  if (with_.standing.serving) return retire(has_left);
  runtime::log_warning("{} says that the cluster has forgotten this node", reply.self().name());
  fate_ = Fate::begins_anew;
}

Result<std::string> Caretaker::plan_join(DataFolder::OldStore old,
                                         const proto::ProbeReply& reply) const {
  std::vector<std::string> seeds;
  for (const proto::NodeAddress& member : reply.members())
    seeds.push_back(member.address());
  if (seeds.empty()) seeds.push_back(reply.self().address());
  return with_.folder.plan_join(with_.member.disk, old, seeds);
}

void Caretaker::retire(const std::string& why) {
  with_.standing.wait_for(why);
  // A service manager would take an end before this for a failure, and start the node again.
  runtime::tell_service_manager(runtime::ServiceState::serving, why);
  fate_ = Fate::retires;
}

void Caretaker::begin_anew() {
  with_.answers.set_leaving(cluster::Leaving::gone);
  fate_ = Fate::begins_anew;
}

void Caretaker::set_drained(bool drained, Done<void> done) {
  as_member(done, [=, this] { done(set_drained(drained)); });
}

Result<void> Caretaker::set_drained(bool drained) {
  if (drained) return with_.set_drained(true);
  if (pause_ == Pause::reset) return refuse("this node was reset: use start_app or join_cluster");
  if (!with_.standing.drained) return set_suspended(false);
  if (auto revived = with_.set_drained(false); !revived) return revived;
  pause_ = Pause::none;
  suspended_ = false;
  return {};
}

Result<void> Caretaker::set_suspended(bool suspended) {
  const auto front_end = with_.answers.front_end();
  if (!front_end || with_.standing.drained)
    return suspended ? Result<void>() : refuse("this node takes no clients: see revive, start_app");
  if (suspended_ == suspended) return {};
  runtime::log_info("an operator {} the listeners", suspended ? "suspends" : "resumes");
  const auto told = std::make_shared<std::promise<Result<void>>>();
  const auto done = [told](const Result<void>& result = {}) { told->set_value(result); };
  suspended ? front_end->suspend(done) : front_end->resume(done);
  const Result<void> result = told->get_future().get();
  if (result) suspended_ = suspended;
  return result;
}

void Caretaker::obey(http::NodeOrder order, Done<void> done) {
  later([=, this] { done(obey(order)); });
}

Result<void> Caretaker::obey(http::NodeOrder order) {
  using enum http::NodeOrder;
  if (order == stop) {
    runtime::log_info("an operator stops this node");
    later([] { ::kill(::getpid(), SIGTERM); });  // by then the answer has left
    return {};
  }
  if (order == start_app && pause_ == Pause::none) return {};
  if (fate_ != Fate::serves || !with_.standing.serving)
    return fail(ReplyCode::internal_error, "it has not started: " + with_.standing.waiting_for());
  if (order == reset) return this->reset();
  if (order == suspend_listeners || order == resume_listeners)
    return set_suspended(order == suspend_listeners);
  if (order == stop_app) {
    if (pause_ == Pause::none) pause_ = Pause::stopped;
    return set_drained(true);
  }
  if (pause_ == Pause::stopped) return set_drained(false);
  if (call_off_reset()) return refuse(joined_meanwhile);
  begin_anew();
  return {};
}

bool Caretaker::call_off_reset() {
  if (pause_ != Pause::reset || with_.standing.catalog()->roster().nodes.size() == 1) return false;
  runtime::log_warning("{}", joined_meanwhile);
  with_.folder.end_join();
  pause_ = Pause::stopped;
  return true;
}

// A member's copies may be all that is left of confirmed messages: only `leave` hands them on.
Result<void> Caretaker::reset() {
  if (pause_ == Pause::none) return refuse("this node serves clients: run stop_app first");
  if (with_.standing.catalog()->roster().nodes.size() > 1)
    return refuse("this node is a member of a cluster, and nothing was deleted: 'warrenctl leave " +
                  with_.member.self.name + "' hands its copies on and removes it");
  const auto aside = with_.folder.plan_join(with_.member.disk, DataFolder::OldStore::forgotten, {});
  if (!aside) return refuse(aside.error().text);
  runtime::log_warning("an operator resets this node: its next start deletes all its data");
  joined_ = true;  // or a look would delete the plan
  pause_ = Pause::reset;
  return {};
}

void Caretaker::set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done) {
  later([=, this] {
    if (with_.resources && fate_ == Fate::serves) return with_.resources->set_limits(limits, done);
    done(fail(ReplyCode::internal_error, with_.answers.not_serving_reason()));
  });
}

http::NodeFacts Caretaker::facts() const {
  using enum http::NodeFacts::State;
  const bool started = fate_ == Fate::serves && with_.standing.serving && with_.answers.front_end();
  const bool drained = with_.standing.drained;
  const auto once_started = pause_ == Pause::none ? running : stopped;
  return {started ? once_started : starting, drained, started && !drained && !suspended_};
}

void Caretaker::join(std::string address, Done<void> done) {
  with_.wire.ask<peers::Probe>(address, {}, time_limit, [=, this](const auto& reply) {
    later([=, this] { done(join(address, reply)); });
  });
}

Result<void> Caretaker::join(const std::string& address,
                             const std::optional<proto::ProbeReply>& reply) {
  if (!reply || reply->empty())
    return refuse("no member of a cluster answers at " + address +
                  ": is that its cluster port, and have both nodes the same cluster.secret?");
  if (fate_ != Fate::serves) return refuse(with_.standing.waiting_for());
  if (reply->cluster_id() == belonging_.cluster_id) return {};
  const auto catalog = with_.standing.catalog();
  if (lanes_ != nullptr && (!with_.standing.serving || catalog->roster().nodes.size() > 1))
    return refuse("this node is a member of another cluster: let it leave that one first");
  const bool is_reset = pause_ == Pause::reset;
  if (lanes_ != nullptr && !is_reset && catalog->queue_count() != 0)
    return refuse(
        "this node has queues of its own, which would not come along: delete them first, or "
        "delete all with stop_app and reset");
  using enum DataFolder::OldStore;
  if (const auto aside = plan_join(is_reset ? forgotten : kept, *reply); !aside)
    return refuse(aside.error().text);
  begin_anew();
  return {};
}

void Caretaker::survey(Done<http::Losses> done) {
  as_member(done, [=, this] {
    cluster::take_survey(with_.wire, *lanes_, belonging_.cluster_id,
                         [done](const auto& found, const auto& catalog) {
                           if (!found) return done(std::unexpected(found.error()));
                           done(http::Losses{catalog, found->nodes,
                                             groups_without_majority(*found, catalog->roster())});
                         });
  });
}

void Caretaker::recover(std::vector<NodeId> survivors, Done<void> done) {
  const auto surveyed = [=, this](const Result<cluster::Survey>& found, const auto& catalog) {
    if (!found) return done(std::unexpected(found.error()));
    if (groups_without_majority(*found, catalog->roster()).empty())
      return done(refuse("a majority of every group answers: nothing needs to be recovered"));
    if (found->nodes != survivors)
      return done(refuse("other nodes answer than a moment ago: look again"));
    catalog::Recover order = plan_recovery(*found);
    order.former_ids = catalog->layout().former_ids;
    as_member(done, [=, this] { order_recovery(order, done); });
  };
  as_member(done, [=, this] {
    cluster::take_survey(with_.wire, *lanes_, belonging_.cluster_id, surveyed);
  });
}

// This node takes the order last, for it begins anew with that.
void Caretaker::order_recovery(catalog::Recover order, const Done<void>& done) {
  if (belonging_.recovery) order.former_ids = belonging_.recovery->former_ids;
  order.former_ids.push_back(belonging_.cluster_id);
  order.cluster_id = cluster::draw_cluster_id();
  proto::RecoverRequest request;
  request.set_command(catalog::encode_command(order));
  bool all_took_it = true;
  for (const NodeId node : order.survivors) {
    if (node == with_.standing.self.load()) continue;
    const auto told = std::make_shared<std::promise<bool>>();
    with_.wire.ask<peers::Recover>(node, request, time_limit, [told](const auto& reply) {
      told->set_value(reply && reply->accepted());
    });
    all_took_it &= told->get_future().get();
  }
  if (take(order) && all_took_it) return done({});
  done(refuse("a node did not take the order: the recovery goes on when that node is back"));
}

bool Caretaker::take(const std::optional<catalog::Recover>& order) {
  if (!order || fate_ != Fate::serves || !with_.founding.adopt(*order)) return false;
  runtime::log_warning("forced recovery: going on as cluster {:016x}, of {} nodes",
                       order->cluster_id, order->survivors.size());
  begin_anew();
  return true;
}

}  // namespace warren
