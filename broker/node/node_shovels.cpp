#include "broker/node/node_shovels.h"

#include <boost/asio/io_context.hpp>
#include <future>
#include <map>
#include <set>

#include "broker/auth/local_backend.h"
#include "broker/catalog/backup_parameters.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/config/settings.h"
#include "broker/json/fields.h"
#include "broker/net/listener.h"
#include "broker/node/backup/restore_cleanup.h"
#include "broker/node/node_definitions.h"
#include "broker/node/shovels/static_shovels.h"
#include "broker/runtime/log.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/spawn.h"
#include "broker/runtime/timer.h"
#include "broker/service/memory/memory_budget.h"
#include "broker/shovel/claim.h"
#include "broker/shovel/shovel.h"

namespace warren {

namespace {

using catalog::ParameterInfo;
using shovel::Claim;

constexpr Milliseconds shovel_poll_period{250};
// A backup renews its pause of transfers every two seconds.
constexpr Milliseconds abandoned_pause_after{10'000};
// Changes to counters alone are written rarely, because each write changes the catalog.
constexpr Milliseconds count_every{5000};
// The buffers at both ends of a busy shovel's two connections, and the deliveries behind them.
constexpr std::uint64_t backlog_buffer_bytes = 512u << 10;
// A shovel's backlog shows only after it has connected, so few connect between two checks.
// On a busy node it shows later, so even fewer connect once many have one.
constexpr std::uint64_t max_starts_per_poll = 32, max_starts_beside_backlogs = 4;

// For the messages of all shovels together: 32 MiB at the default watermark, and no more above it.
std::shared_ptr<shovel::Budget> budget_for(const config::Settings& settings) {
  constexpr std::uint64_t most_bytes = 32u << 20;
  return std::make_shared<shovel::Budget>(
      shovel::Budget{std::min(most_bytes, settings.memory_limit / 12), settings.data_dir});
}

bool is_alive(const catalog::Snapshot& catalog, const Claim& claim) {
  const catalog::NodeInfo* node = catalog.node(claim.node);
  return node != nullptr && !node->away() && node->incarnation.value == claim.incarnation;
}

shovel::Outcome<shovel::Uri> with_local_account(const auth::LocalBackend& backend,
                                                shovel::Uri uri) {
  if (!uri.account.password.empty()) return uri;
  const auto credentials = backend.shovel_credentials(uri.account.user, uri.vhost.value_or("/"));
  if (!credentials)
    return shovel::fault(
        "amqp:// without a user needs an administrator, and none exists: add one, or put a user "
        "into the URI");
  uri.account = {credentials->user, credentials->password};
  return uri;
}

// The node's name keeps the names of connections unique in the cluster. A stopped shovel's
// coroutine may still exist when the listener is destroyed.
shovel::Shovel::LocalBroker local_broker_of(const NodeShovels::Parts& parts) {
  return {
      std::bind_front(with_local_account, std::cref(parts.local_backend)),
      [weak = std::weak_ptr(parts.amqp_listener), host = "in-process:" + parts.settings.node_name](
          const boost::asio::any_io_executor& executor) -> Result<net::Stream::Socket> {
        if (const auto listener = weak.lock()) return listener->connect_in_process(executor, host);
        return fail(ReplyCode::internal_error, "this node is stopping");
      },
      parts.settings.tls.shovel_directory};
}

}  // namespace

class NodeShovels::Supervisor : public std::enable_shared_from_this<Supervisor> {
 public:
  Supervisor(runtime::Reactor& on, const Parts& parts)
      : reactor(on),
        settings_(parts.settings),
        status_(parts.node_status),
        definitions_(parts.definitions),
        local_broker_(local_broker_of(parts)),
        budget_(budget_for(parts.settings)),
        memory_(parts.memory, service::Pool::shovels) {}

  void start() {
    // A node without its lease may not have heard of a pause.
    budget_->is_paused = [weak = weak_from_this()] {
      const auto self = weak.lock();
      return self && (self->reactor.now() >= self->status_.routes_until.load() ||
                      catalog::transfer_pause(*self->status_.catalog()) != nullptr);
    };
    budget_->may_finish = [weak = weak_from_this()] {
      const auto self = weak.lock();
      return self && self->reactor.now() < self->status_.routes_until.load() &&
             !catalog::are_transfers_held(*self->status_.catalog());
    };
    static_.emplace(reactor, settings_, status_.catalog()->cluster_name(), local_broker_, budget_);
    timer_ = std::make_unique<runtime::Timer>(reactor);
    timer_->start_every(shovel_poll_period, [this] { look(); });
  }

  void stop() {
    timer_.reset();
    budget_->is_paused = nullptr;
    budget_->may_finish = nullptr;
    static_.reset();
    running_.clear();
  }

  runtime::Reactor& reactor;

 private:
  struct Running {
    std::string definition;
    shovel::Shovel shovel;
    BootTime noted{0};
  };
  // A shovel with `src-delete-after` that was stopped because the node lost its lease.
  struct Interrupted {
    std::string definition;
    std::uint64_t remaining = 0;
  };

  // Only publishing frees a shovel's buffers, so they must never be what raises the memory alarm.
  void charge_memory() {
    memory_.set(budget_->used_bytes + budget_->backlogged * backlog_buffer_bytes);
    const service::MemoryBudget& node = memory_.budget();
    const std::uint64_t most = budget_->backlogged < max_starts_per_poll
                                   ? max_starts_per_poll
                                   : max_starts_beside_backlogs;
    budget_->starts_allowed =
        std::min(most, node.room(service::Pool::shovels) / backlog_buffer_bytes);
    // Stalled shovels do not keep the others from starting while the node has memory to spare.
    if (budget_->starts_allowed == 0 && runtime::resident_octets() < node.watermark() / 2)
      budget_->starts_allowed = 1;
  }

  // Ends the pause of a backup that has crashed or lost its connection.
  void expire_pause(const catalog::Snapshot& catalog) {
    const ParameterInfo* pause = catalog::transfer_pause(catalog);
    if (pause == nullptr) return;
    if (std::exchange(pause_value_, pause->value) != pause->value) pause_renewed_ = reactor.now();
    if (reactor.now() >= pause_renewed_ + abandoned_pause_after)
      write(pause->name, catalog::DeleteParameter{"", pause->component, pause->name});
  }

  void clean_up_restores(const catalog::Snapshot& catalog) {
    for (auto& [subject, command] : restores_.due(catalog, reactor.now(), reactor.wall_ms())) {
      if (writing_.contains(subject)) continue;
      runtime::log_warning("deleting {}, which an interrupted restore has left behind", subject);
      write(subject, std::move(command));
    }
  }

  // A shovel that began its count again would move too many messages before it is deleted.
  void interrupt_all() {
    for (const auto& [key, running] : running_)
      if (const auto remaining = running.shovel.remaining())
        interrupted_[key] = {running.definition, *remaining};
    running_.clear();
  }

  void look() {
    charge_memory();
    const auto catalog = status_.catalog();
    // Without its lease this node may be considered dead, and another node may be running its
    // shovels.
    if (!catalog || !status_.incarnation.load() || reactor.now() >= status_.routes_until.load()) {
      settled_ = {};
      return interrupt_all();
    }
    expire_pause(*catalog);
    clean_up_restores(*catalog);
    static_->report(*catalog, status_.incarnation.load(),
                    std::bind_front(&Supervisor::write, this));
    if (running_.empty() && catalog->index() == settled_) return;
    settled_ = catalog->index();
    std::set<std::string> wanted;
    const auto parameters = catalog->parameters().all();
    for (const ParameterInfo* parameter : parameters)
      if (parameter->component == shovel::component)
        keep(*catalog, *parameter,
             *wanted.insert(Claim::name_of(parameter->vhost, parameter->name)).first);
    std::erase_if(running_, [&](const auto& one) { return !wanted.contains(one.first); });
    interrupted_.clear();  // each was resumed, is deleted, or has a new claim
    for (const ParameterInfo* parameter : parameters)
      if (parameter->component == catalog::internal_component &&
          parameter->name.starts_with(Claim::prefix) && !wanted.contains(parameter->name))
        write(parameter->name, catalog::DeleteParameter{"", parameter->component, parameter->name});
  }

  // `key` is the name of the shovel's claim.
  void keep(const catalog::Snapshot& catalog, const ParameterInfo& parameter,
            const std::string& key) {
    const ParameterInfo* noted = catalog.parameters().find({"", catalog::internal_component, key});
    const std::string before = noted != nullptr ? noted->value : "";
    const auto note = [&](const Claim& next) {
      write(key, catalog::PutParameter{"", catalog::internal_component, key, next.text(), before});
    };
    const Claim claim = Claim::read(before);
    Claim mine{settings_.node_name, status_.incarnation.load().value};
    const bool is_mine = claim.node == mine.node && claim.incarnation == mine.incarnation;
    if (!is_mine || status_.drained || claim.restart) {
      running_.erase(key);
      if (status_.drained) return is_mine ? note({}) : void();
      if (is_mine || !is_alive(catalog, claim)) note(mine);
      return;
    }
    Running* running = run(catalog, parameter, key);
    if (running == nullptr) {
      const auto fault = shovel::fault_of(json_util::parsed(parameter.value));
      mine.status = {{"state", fault ? "terminated" : "paused"}};
      if (fault) mine.status["reason"] = *fault;
      return mine.status == claim.status ? void() : note(mine);
    }
    if (running->shovel.is_finished())
      return write(key,
                   catalog::DeleteParameter{parameter.vhost, parameter.component, parameter.name});
    mine.status = running->shovel.status();
    const auto differs = [&](const char* name) {
      return !claim.status.contains(name) || claim.status.at(name) != mine.status.at(name);
    };
    if (mine.status == claim.status) return;
    if (!differs("state") && reactor.now() < running->noted + count_every) return;
    running->noted = reactor.now();
    note(mine);
  }

  // Returns null if the shovel is paused or its definition is invalid.
  Running* run(const catalog::Snapshot& catalog, const ParameterInfo& parameter,
               const std::string& key) {
    if (const auto known = running_.find(key); known != running_.end()) {
      if (known->second.definition == parameter.value) return &known->second;
      running_.erase(known);
    }
    const boost::json::value given = json_util::parsed(parameter.value);
    auto definition = shovel::read_definition(given);
    if (!definition || json_util::flag_at(given, shovel::paused_key)) return nullptr;
    if (const auto before = interrupted_.find(key);
        before != interrupted_.end() && before->second.definition == parameter.value) {
      definition->delete_after = before->second.remaining;
      definition->delete_after_queue_length = false;
    }
    Running running{parameter.value,
                    shovel::Shovel(reactor.io().get_executor(),
                                   {catalog.cluster_name(), parameter.vhost, parameter.name},
                                   *std::move(definition), local_broker_, budget_)};
    runtime::spawn(reactor, key, running.shovel.run());
    return &running_.emplace(key, std::move(running)).first->second;
  }

  // Each shovel has one write in flight. A later check repeats a failed write if it is still
  // needed.
  void write(const std::string& key, catalog::Command command) {
    settled_ = {};
    if (!writing_.insert(key).second) return;
    definitions_.define(std::move(command), [weak = weak_from_this(), key](const auto&) {
      if (const auto self = weak.lock())
        self->reactor.post([self, key] { self->writing_.erase(key); });
    });
  }

  const config::Settings& settings_;
  const cluster::NodeStatus& status_;
  NodeDefinitions& definitions_;
  const shovel::Shovel::LocalBroker local_broker_;
  const std::shared_ptr<shovel::Budget> budget_;
  service::Charge memory_;
  std::unique_ptr<runtime::Timer> timer_;
  std::map<std::string, Running> running_;          // by claim name
  std::map<std::string, Interrupted> interrupted_;  // by claim name
  std::optional<StaticShovels> static_;
  std::set<std::string> writing_;
  std::string pause_value_;
  BootTime pause_renewed_{0};
  RestoreCleanup restores_;
  CatalogIndex settled_;  // the catalog index at which there was nothing to do
};

NodeShovels::NodeShovels(runtime::Reactor& reactor, const Parts& parts)
    : supervisor_(std::make_shared<Supervisor>(reactor, parts)) {
  reactor.post([supervisor = supervisor_] { supervisor->start(); });
}

NodeShovels::~NodeShovels() {
  std::promise<void> stopped;
  supervisor_->reactor.post([&] {
    supervisor_->stop();
    stopped.set_value();
  });
  stopped.get_future().wait();
}

}  // namespace warren
