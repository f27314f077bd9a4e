// SystemExchanges: declares amq.rabbitmq.event and amq.rabbitmq.log if the settings enable them,
// connects their sources, and logs how many messages were dropped. Owned by Node, which calls it on
// the main thread and destroys it after the lanes.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/config/settings.h"
#include "broker/node/events/event_exchange.h"
#include "broker/runtime/timer.h"

namespace warren {

class SystemExchanges {
 public:
  SystemExchanges(const config::Settings& settings, const cluster::NodeStatus& status,
                  runtime::Reactor& worker);

  catalog_group::CatalogObserver& observer() { return events_; }
  // Waits a few seconds at most for the exchanges, because clients and imports bind to them.
  void start(service::ReactorContext& context, const std::function<bool()>& keep_trying);
  // Gives the last messages a moment to be committed.
  void stop();

 private:
  std::optional<catalog::Command> next_declaration() const;
  void tap_log();
  // These two run on the context's reactor.
  void declare_missing();
  void report_drops();

  const config::Settings& settings_;
  const cluster::NodeStatus& status_;
  std::vector<catalog::DeclareExchange> enabled_;
  service::ReactorContext* context_ = nullptr;
  EventExchange events_;
  std::unique_ptr<service::SystemPublisher> log_;
  std::optional<runtime::Timer> declare_timer_, report_timer_;
  // An operator may delete the vhost later, and then it is not created again.
  std::atomic<bool> may_create_vhost_;
  bool is_declaring_ = false;
  std::uint64_t reported_events_ = 0, reported_log_lines_ = 0;
};

}  // namespace warren
