#include "broker/service/reactor_context.h"

#include <random>
#include <utility>
#include "broker/catalog/missed_closings.h"
#include "broker/service/channel.h"
#include "broker/service/client.h"
#include "broker/service/consume/pull/pulling_groups.h"
#include "broker/service/log/converter.h"
#include "broker/service/stats/traffic.h"
#include "broker/service/storage_limit/storage_accounts.h"

namespace warren::service {

namespace {

bool is_closed_by(const catalog::MissedClosing& closing, const Client& client) {
  if (client.kind() == Client::Kind::internal) return false;
  if (closing.kind == "user") return client.login().user().name == closing.name;
  if (closing.kind == "vhost") return client.login().vhost() == closing.name;
  return closing.kind == "connection" && client.name() == closing.name;
}

}  // namespace

std::shared_ptr<StorageAccounts> make_storage_accounts() {
  return std::make_shared<StorageAccounts>();
}

ReactorContext::ReactorContext(const Ports& ports, std::shared_ptr<Common> common)
    : ports_(ports),
      common_(std::move(common)),
      traffic_(std::make_shared<Traffic>()),
      ticker_(ports.reactor),
      memory_waiters_(ports.reactor, *common_->memory),
      interceptor_(common_->settings.interceptors, common_->settings.head_bytes),
      draws_(std::random_device()()) {
  if (ports.log == nullptr) return;
  pulling_groups_ = std::make_shared<PullingGroups>(PullPorts{
      ports.reactor, ports.groups, ports.definitions, *ports.log, converter(), *memory()});
  groups_ = pulling_groups_.get();
}

runtime::Reactor& ReactorContext::io_reactor() const {
  auto* real = dynamic_cast<runtime::Reactor*>(&reactor());
  CHECK(real != nullptr, "a simulated reactor has no sockets");
  return *real;
}

Log& ReactorContext::log() const {
  CHECK(ports_.log != nullptr);
  return *ports_.log;
}

Converter& ReactorContext::converter() {
  if (!converter_)
    converter_ = std::make_shared<Converter>(
        reactor(), *common_->converter_thread, common_->memory,
        settings().interceptors.received_time != InterceptorSettings::Mode::off);
  return *converter_;
}

SessionId ReactorContext::session_id() const {
  const NodeId self = definitions().self();
  const catalog::NodeInfo* node = catalog().node(self);
  return {self, node == nullptr ? Incarnation() : node->incarnation};
}

metrics::Totals ReactorContext::totals() const {
  metrics::Totals totals = traffic_->totals();
  for (const auto& [key, tracked] : clients_)
    totals.of(tracked.client->login().protocol()).consumers += tracked.client->consumers();
  return totals;
}

void ReactorContext::set_alarm(std::string reason) {
  alarm_ = std::move(reason);
  for (const auto& [key, tracked] : clients_)
    tracked.client->flow_control().on_alarm_changed();
}

void ReactorContext::set_restrictions(Restrictions restrictions) {
  restrictions_ = std::move(restrictions);
  for (const auto& [key, tracked] : clients_)
    for (Channel* channel : tracked.client->channels())
      channel->subscriber().apply_prefetch_cap();
}

void ReactorContext::stop() {
  stopped_ = true;
  for (Client* client : clients())
    client->end(shutdown_error());
}

const Client* ReactorContext::find(std::uint64_t key) const {
  const auto found = clients_.find(key);
  return found == clients_.end() ? nullptr : found->second.client;
}

std::vector<Client*> ReactorContext::clients() const {
  std::vector<Client*> all;
  all.reserve(clients_.size());
  for (const auto& [key, tracked] : clients_)
    all.push_back(tracked.client);
  return all;
}

std::vector<Client*> ReactorContext::clients_named(std::string_view name) const {
  std::vector<Client*> named;
  for (auto at = names_.lower_bound({name, 0}); at != names_.end() && at->first == name; ++at)
    if (const auto found = clients_.find(at->second); found != clients_.end())
      named.push_back(found->second.client);
  return named;
}

void ReactorContext::add(Client& client) {
  if (const auto* real = dynamic_cast<runtime::Reactor*>(&reactor())) real->assert_here();
  traffic_->set_time(reactor().wall_ms());
  if (clients_.empty()) {
    ticker_.start_every(settings().tick, [this] { tick(); });
    closings_catalog_ = definitions().catalog();
  }
  clients_[client.key()] = {&client};
  names_.emplace(client.name(), client.key());
  if (client.kind() == Client::Kind::connection) ++common_->connections;
}

void ReactorContext::remove(const Client& client) {
  names_.erase({client.name(), client.key()});
  if (clients_.erase(client.key()) == 0) return;
  if (client.kind() == Client::Kind::connection) --common_->connections;
  if (client.login().is_connection()) traffic_->count(metrics::Churn::connection_closed);
  if (!clients_.empty()) return;
  ticker_.cancel();
  closings_catalog_.reset();
}

void ReactorContext::apply_missed_closings() {
  if (!closings_catalog_ || closings_catalog_ == definitions().catalog()) return;
  const auto current = definitions().catalog();
  const auto before = std::exchange(closings_catalog_, current);
  const auto apply = [this](const catalog::ParameterInfo* was, const catalog::ParameterInfo* is) {
    // A snapshot replaces every parameter, also with the same value.
    if (is == nullptr || (was != nullptr && was->value == is->value)) return;
    const auto closing = catalog::missed_closing_of(*is);
    if (!closing || closing->node != definitions().self()) return;
    for (Client* client : clients())
      if (is_closed_by(*closing, *client))
        client->end({ReplyCode::connection_forced, std::string(closing->reason)});
  };
  current->parameters().for_each_change(before->parameters(), apply);
}

void ReactorContext::await_routable() {
  if (std::exchange(awaits_route_, true)) return;
  definitions().when_routable(guard_.guard([this] {
    awaits_route_ = false;
    // Any client may leave meanwhile.
    for (const auto& [key, tracked] : auto(clients_))
      if (clients_.contains(key)) tracked.client->on_routable();
  }));
}

// Iterates over a copy, because a client may unregister during its tick.
void ReactorContext::tick() {
  const BootTime now = reactor().now();
  traffic_->set_time(reactor().wall_ms());
  apply_missed_closings();
  std::vector<Client*> due;
  for (const auto& [key, tracked] : clients_)
    if (now >= tracked.next_tick) due.push_back(tracked.client);
  for (Client* client : due) {
    if (!client->on_tick(now)) continue;
    if (const auto found = clients_.find(client->key()); found != clients_.end())
      found->second.next_tick = now + std::chrono::seconds(1);
  }
}

Error shutdown_error() {
  return {ReplyCode::connection_forced, "broker forced connection closure with reason 'shutdown'"};
}

}  // namespace warren::service
