// EventExchange: feeds amq.rabbitmq.event, for as long as that exchange exists. A node publishes
// the events of its own clients and of the commands that it submitted, so each event appears once
// in the cluster. All events pass through the worker, which keeps their order and spares the
// reactors the comparison of catalogs. Owned by SystemExchanges; any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/catalog_group/catalog_observer.h"
#include "broker/cluster/membership/node_status.h"
#include "broker/service/audit/system_publisher.h"

namespace warren {

class EventExchange final : public service::EventSubscriber, public catalog_group::CatalogObserver {
 public:
  // Of events that wait for the worker.
  static constexpr std::size_t backlog_bytes = 16u << 20;

  EventExchange(const cluster::NodeStatus& status, runtime::Reactor& worker, std::string node,
                std::string vhost);

  void start(service::ReactorContext& context);
  void stop();
  bool is_idle() const { return waiting_bytes_ == 0 && (!publisher_ || publisher_->is_idle()); }

  bool is_enabled() const override;
  void on_event(const service::Event& event, std::uint64_t wall_ms) override;
  std::shared_ptr<const void> attribute(const std::string& action,
                                        const service::Actor& actor) override;

  NodeId observed_node() const override { return is_enabled() ? status_.self.load() : NodeId(); }
  void on_applied(const catalog::Command& command, std::shared_ptr<const catalog::Snapshot> before,
                  std::shared_ptr<const catalog::Snapshot> after) override;
  void on_any_command(const catalog::Catalog& after) override;

 private:
  struct PendingActions;

  service::Actor actor_of(const catalog::Command& command) const;
  void post_within_backlog(std::size_t bytes, runtime::Task task);

  const cluster::NodeStatus& status_;
  runtime::Reactor& worker_;
  const std::string node_, vhost_;
  const std::shared_ptr<PendingActions> pending_;
  // Both are set before is_started_.
  service::EventLog* log_ = nullptr;
  std::unique_ptr<service::SystemPublisher> publisher_;
  std::atomic<bool> is_started_{false};
  std::atomic<std::size_t> waiting_bytes_{0};
};

}  // namespace warren
