#include "broker/migration/handover/link_stop.h"

#include <algorithm>
#include <atomic>
#include <boost/json/serialize.hpp>
#include <map>
#include <thread>
#include <utility>

#include "broker/federation/upstream.h"

namespace warren::migration {

namespace {

std::atomic<pthread_t> blocking_thread;

// A mask applies to one thread, and the kernel then picks another, such as a name resolver's.
void pass_to_blocking_thread(int number) {
  pthread_kill(blocking_thread, number);
}

std::string shell_quoted(const std::string& text) {
  std::string quoted = "'";
  for (const char character : text)
    quoted += character == '\'' ? "'\\''" : std::string(1, character);
  return quoted + "'";
}

}  // namespace

BlockedSignals::BlockedSignals() {
  sigset_t all;
  sigfillset(&all);
  pthread_sigmask(SIG_BLOCK, &all, &before_);
  blocking_thread = pthread_self();
  // After a fault, the thread that caused it cannot continue.
  for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL})
    sigdelset(&all, number);
  struct sigaction passing = {}, earlier = {};
  passing.sa_handler = pass_to_blocking_thread;
  passing.sa_flags = SA_RESTART;
  for (int number = 1; number < NSIG; ++number)
    if (sigismember(&all, number) == 1 && sigaction(number, &passing, &earlier) == 0)
      actions_[number] = earlier;
}

BlockedSignals::~BlockedSignals() {
  for (const auto& [number, action] : actions_)
    sigaction(number, &action, nullptr);
  pthread_sigmask(SIG_SETMASK, &before_, nullptr);
}

bool is_exchange_link(const json::value& link) {
  return text_at(link, "type") == "exchange";
}

bool is_connected_link(const json::value& link) {
  return text_at(link, "status") == "running" || text_at(link, "status") == "blocked";
}

std::string limits_command(const std::string& vhost, const json::value& limits) {
  if (!limits.is_object()) return "rabbitmqctl clear_vhost_limits -p " + shell_quoted(vhost);
  return fmt::format("rabbitmqctl set_vhost_limits -p {} {}", shell_quoted(vhost),
                     shell_quoted(json::serialize(limits)));
}

LinkStop::LinkStop(const HandoverContext& context, const HandoverSide& side, std::string vhost)
    : context_(context),
      side_(side),
      vhost_(std::move(vhost)),
      role_(&side == &context.source ? "source" : "destination"),
      limits_path_(fmt::format("parameters/vhost-limits/{}/limits", escaped(vhost_))),
      links_path_("federation-links/" + escaped(vhost_)) {}

Outcome<json::value> LinkStop::read_limits() const {
  if (!side_.inventory.is_rabbitmq()) return json::value();
  const Outcome<json::value> row = get_if_present(side_.api, limits_path_);
  return row ? member(*row, "value") : row;
}

Outcome<> LinkStop::run(const json::array& upstreams, bool has_exchange_links,
                        const json::value& limits) const {
  if (upstreams.empty() || !has_exchange_links || !side_.inventory.is_rabbitmq())
    return remove(upstreams);
  context_.reporter.inform(fmt::format(
      "Stopping the {0}'s federation links in vhost '{1}', which has a max-connections of 0 for a "
      "moment. If this command is killed now, undo that at the {0} with: {2}",
      role_, vhost_, limits_command(vhost_, limits)));
  const BlockedSignals blocked;
  Outcome<> done = side_.api.put(fmt::format("vhost-limits/{}/max-connections", escaped(vhost_)),
                                 json::object{{"value", 0}});
  if (done) done = disconnect(upstreams);
  if (done) done = remove(upstreams);
  const Outcome<> restored = restore_limits(limits);
  return restored ? done : restored;
}

Outcome<bool> LinkStop::recover(const json::value& limits) const {
  const Outcome<json::value> now = read_limits();
  if (!now) return std::unexpected(now.error());
  if (count_at(*now, "max-connections") != 0u) return false;
  if (auto done = restore_limits(limits); !done) return std::unexpected(done.error());
  return true;
}

Outcome<> LinkStop::remove(const json::array& upstreams) const {
  for (const json::value& row : upstreams) {
    if (side_.inventory.is_rabbitmq()) {
      if (auto gone = side_.api.remove(parameter_path(row)); !gone) return gone;
      continue;
    }
    const auto refusal = store_parameter(
        side_.api, row, {{federation::paused_key, true}, {"resource-cleanup-mode", "never"}});
    if (!refusal || !refusal->empty()) return std::unexpected(refusal ? *refusal : refusal.error());
  }
  return {};
}

// A shovel of any vhost may have a connection to this one.
Outcome<bool> LinkStop::has_shovels() const {
  for (const char* path : {"parameters/shovel", "shovels"}) {
    const Outcome<json::value> rows = get_if_present(side_.api, path);
    if (!rows) return std::unexpected(rows.error());
    if (!items_of(*rows).empty()) return true;
  }
  return false;
}

// RabbitMQ lists a new connection a moment late, so one empty listing is not enough.
// REQUIRES: the vhost accepts no new connections.
Outcome<> LinkStop::disconnect(const json::array& upstreams) const {
  constexpr int quiet_rounds = 3, max_rounds = 100;
  const Outcome<bool> shovels = has_shovels();
  if (!shovels) return without_value(shovels);
  for (int round = 0, quiet = 0; round < max_rounds; ++round) {
    const Outcome<bool> found = close_connections(upstreams, *shovels);
    if (!found) return without_value(found);
    quiet = *found ? 0 : quiet + 1;
    if (quiet == quiet_rounds) return {};
    std::this_thread::sleep_for(context_.poll_interval);
  }
  return fault(
      "the {}'s federation links in vhost '{}' do not disconnect, so they were left in place: run "
      "the command again",
      role_, vhost_);
}

// Each link has a connection to its own broker. So has a shovel, whose private queue would be
// deleted with it. Returns whether a link of these upstreams may have been connected.
Outcome<bool> LinkStop::close_connections(const json::array& upstreams, bool spares_unknown) const {
  const Outcome<json::value> links = get_if_present(side_.api, links_path_);
  if (!links) return std::unexpected(links.error());
  if (links->is_null())
    return fault(
        "the {} does not list its links. Enable its plugin rabbitmq_federation_management, and run "
        "the command again",
        role_);
  const auto connections = list_connections(side_.api);
  if (!connections) return std::unexpected(connections.error());
  const auto label_of = [](const std::string& upstream) {
    return fmt::format("Federation link (upstream: {}, ", upstream);
  };
  const auto must_stop = [&](const std::string& label) {
    return std::ranges::any_of(upstreams, [&](const json::value& row) {
      return label.starts_with(label_of(text_at(row, "name")));
    });
  };
  // A link names its connection only when it has started.
  bool found = false, may_be_starting = false;
  std::map<std::string, std::string> labels;
  for (const json::value& link : items_of(*links)) {
    const std::string label = label_of(text_at(link, "upstream"));
    labels[text_at(link, "local_connection")] = label;
    if (!must_stop(label) || !is_exchange_link(link)) continue;
    found |= is_connected_link(link);
    may_be_starting |= text_at(link, "status") == "starting";
  }
  for (const ListedConnection& one : *connections) {
    if (!one.is_internal || one.vhost != vhost_) continue;
    const std::string& label = labels.try_emplace(one.name, one.label).first->second;
    found |= label.empty() && may_be_starting;
    if (label.empty() ? spares_unknown : !must_stop(label)) continue;
    found = true;
    const std::string path = fmt::format("connections/{}?disable_stats=true", escaped(one.name));
    if (auto closed = side_.api.remove(path); !closed) return std::unexpected(closed.error());
  }
  return found;
}

Outcome<> LinkStop::restore_limits(const json::value& limits) const {
  constexpr int max_attempts = 120;  // 30 s, in which a node or a proxy can restart
  for (int attempts = 1;; ++attempts) {
    const Outcome<> done = limits.is_object()
                               ? side_.api.put(limits_path_, json::object{{"value", limits}})
                               : side_.api.remove(limits_path_);
    if (done) return done;
    if (attempts == max_attempts)
      return fault(
          "vhost '{}' at the {} may still have a max-connections of 0, because {}. Run the command "
          "again, or restore the limit there with: {}",
          vhost_, role_, done.error(), limits_command(vhost_, limits));
    std::this_thread::sleep_for(context_.poll_interval);
  }
}

}  // namespace warren::migration
