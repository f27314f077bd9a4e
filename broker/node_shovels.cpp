#include "broker/node_shovels.h"

#include <future>
#include <map>
#include <set>

#include "broker/auth/http_basic.h"
#include "broker/cluster/standing.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/local_login.h"
#include "broker/runtime/spawn.h"
#include "broker/runtime/timer.h"
#include "broker/shovel/claim.h"
#include "broker/shovel/json_fields.h"
#include "broker/shovel/shovel.h"

namespace warren {

namespace {

using catalog::ParameterInfo;
using shovel::Claim;

constexpr Milliseconds look_every{250};
// Counters alone are noted seldom: each note is a change of the catalog.
constexpr Milliseconds count_every{5000};

bool is_alive(const catalog::Snapshot& catalog, const Claim& claim) {
  const catalog::NodeInfo* node = catalog.node(claim.node);
  return node != nullptr && !node->away() && node->incarnation.value == claim.life;
}

std::string loopback_for(const std::string& host) {
  return host.empty() || host == "0.0.0.0" || host == "::" ? "127.0.0.1" : host;
}

}  // namespace

class NodeShovels::Keeper : public std::enable_shared_from_this<Keeper> {
 public:
  Keeper(runtime::Reactor& on, const config::Settings& settings, const cluster::Standing& standing,
         http::Definitions& definitions, const http::LocalLogin& login)
      : reactor(on),
        settings_(settings),
        standing_(standing),
        definitions_(definitions),
        login_(login) {}

  void start() {
    timer_ = std::make_unique<runtime::Timer>(reactor);
    timer_->start_every(look_every, [this] { look(); });
  }

  void stop() {
    timer_.reset();
    running_.clear();
  }

  runtime::Reactor& reactor;

 private:
  struct Running {
    std::string definition;
    shovel::Shovel shovel;
    BootTime noted{0};
  };

  void look() {
    const auto catalog = standing_.catalog();
    // Without its lease this node may count as dead, and another may have its shovels.
    if (!catalog || !standing_.life.load() || reactor.now() >= standing_.routes_until.load()) {
      settled_ = {};
      return running_.clear();
    }
    if (running_.empty() && catalog->index() == settled_) return;
    settled_ = catalog->index();
    std::set<std::string> wanted;
    const auto parameters = catalog->parameters().all();
    for (const ParameterInfo* parameter : parameters)
      if (parameter->component == shovel::component)
        keep(*catalog, *parameter,
             *wanted.insert(Claim::name_of(parameter->vhost, parameter->name)).first);
    std::erase_if(running_, [&](const auto& one) { return !wanted.contains(one.first); });
    for (const ParameterInfo* parameter : parameters)
      if (parameter->component == catalog::internal_component &&
          parameter->name.starts_with(Claim::prefix) && !wanted.contains(parameter->name))
        write(parameter->name, catalog::DeleteParameter{"", parameter->component, parameter->name});
  }

  // `key`: the name of its claim.
  void keep(const catalog::Snapshot& catalog, const ParameterInfo& parameter,
            const std::string& key) {
    const ParameterInfo* noted = catalog.parameters().find({"", catalog::internal_component, key});
    const std::string before = noted != nullptr ? noted->value : "";
    const auto note = [&](const Claim& next) {
      write(key, catalog::PutParameter{"", catalog::internal_component, key, next.text(), before});
    };
    const Claim claim = Claim::read(before);
    Claim mine{settings_.node_name, standing_.life.load().value};
    const bool is_mine = claim.node == mine.node && claim.life == mine.life;
    if (!is_mine || standing_.drained || claim.restart) {
      running_.erase(key);
      if (standing_.drained) return is_mine ? note({}) : void();
      if (is_mine || !is_alive(catalog, claim)) note(mine);
      return;
    }
    Running* running = run(catalog, parameter, key);
    if (running == nullptr) {
      mine.status = {{"state", "terminated"},
                     {"reason", *shovel::fault_of(shovel::parsed(parameter.value))}};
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

  // Null: its definition is not valid.
  Running* run(const catalog::Snapshot& catalog, const ParameterInfo& parameter,
               const std::string& key) {
    if (const auto known = running_.find(key); known != running_.end()) {
      if (known->second.definition == parameter.value) return &known->second;
      running_.erase(known);
    }
    auto definition = shovel::read_definition(shovel::parsed(parameter.value));
    if (!definition) return nullptr;
    Running running{
        parameter.value,
        shovel::Shovel(reactor.io().get_executor(),
                       {catalog.cluster_name(), parameter.vhost, parameter.name},
                       *std::move(definition), std::bind_front(&Keeper::localise, this))};
    runtime::spawn(reactor, key, running.shovel.run());
    return &running_.emplace(key, std::move(running)).first->second;
  }

  shovel::Outcome<shovel::Uri> localise(shovel::Uri uri) const {
    if (settings_.amqp_listeners_off || settings_.amqp_listeners.empty())
      return shovel::fault("amqp:// needs a TCP listener on this node: set listeners.tcp.default");
    const config::Endpoint& listener = settings_.amqp_listeners.begin()->second;
    if (listener.port == 0) return shovel::fault("amqp:// needs a listener with a fixed port");
    uri.host = loopback_for(listener.host);
    uri.port = listener.port;
    if (!uri.account.password.empty()) return uri;
    const auto vouched =
        auth::parse_basic(login_.authorization(standing_.catalog().get(), uri.vhost.value_or("/")));
    if (!vouched || (vouched->user.empty() && uri.account.user.empty()))
      return shovel::fault("amqp:// without a user acts as an administrator, and there is none");
    if (uri.account.user.empty()) uri.account.user = vouched->user;
    uri.account.password = vouched->password;
    return uri;
  }

  // One at a time for each shovel. One that fails is made again by a later look, if it is still
  // due.
  void write(const std::string& key, catalog::Command command) {
    settled_ = {};
    if (!writing_.insert(key).second) return;
    definitions_.define(std::move(command), [weak = weak_from_this(), key](const auto&) {
      if (const auto self = weak.lock())
        self->reactor.post([self, key] { self->writing_.erase(key); });
    });
  }

  const config::Settings& settings_;
  const cluster::Standing& standing_;
  http::Definitions& definitions_;
  const http::LocalLogin& login_;
  std::unique_ptr<runtime::Timer> timer_;
  std::map<std::string, Running> running_;  // by the names of their claims
  std::set<std::string> writing_;
  CatalogIndex settled_;  // at which there was nothing to do
};

NodeShovels::NodeShovels(runtime::Reactor& reactor, const config::Settings& settings,
                         const cluster::Standing& standing, http::Definitions& definitions,
                         const http::LocalLogin& login)
    : keeper_(std::make_shared<Keeper>(reactor, settings, standing, definitions, login)) {
  reactor.post([keeper = keeper_] { keeper->start(); });
}

NodeShovels::~NodeShovels() {
  std::promise<void> stopped;
  keeper_->reactor.post([&] {
    keeper_->stop();
    stopped.set_value();
  });
  stopped.get_future().wait();
}

}  // namespace warren
