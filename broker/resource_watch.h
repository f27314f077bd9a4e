// ResourceWatch: keeps the node below its memory limit and off a full disk: while it is short of
// either, or another node of the cluster is, clients that publish are blocked (connection.blocked),
// as RabbitMQ does. Holds no memory itself and knows not who does. Owned by Node; made and stopped
// on the main thread, works on one reactor. Design §4.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/settings.h"
#include "broker/inspect/node/node_inspector.h"
#include "broker/protocols/http/node_control.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/resources.h"
#include "broker/runtime/timer.h"
#include "broker/service/brokers.h"
#include "broker/store_disk.h"

namespace warren {

class ResourceWatch : public std::enable_shared_from_this<ResourceWatch> {
 public:
  // What it is given outlives stop().
  static std::shared_ptr<ResourceWatch> start(runtime::Reactor& reactor,
                                              const config::Settings& settings,
                                              StoreDisk& store_disk, NodeInspector& inspector,
                                              std::shared_ptr<service::Brokers> brokers);
  void stop();
  // `done` comes on the reactor, once the alarms go by the new limits.
  void set_limits(http::ResourceLimits limits, Done<http::ResourceLimits> done);

 private:
  ResourceWatch(runtime::Reactor& reactor, const config::Settings& settings, StoreDisk& store_disk,
                NodeInspector& inspector, std::shared_ptr<service::Brokers> brokers);
  void place_marks();
  void look();
  // The octets that are left until the limit.
  std::uint64_t look_at_memory();
  std::uint64_t look_at_disk();
  void ask_others();
  void on_others(const std::vector<inspect::Node>& nodes);
  void tell();

  runtime::Reactor& reactor_;
  const std::string directory_;
  std::uint64_t memory_limit_, disk_limit_;
  StoreDisk& store_disk_;
  NodeInspector& inspector_;
  const std::shared_ptr<service::Brokers> brokers_;
  std::unique_ptr<runtime::Timer> timer_, others_timer_;
  runtime::Watermark memory_{0, 0};
  runtime::Watermark disk_{0, 0};  // of what is missing to the alarm's end
  BootTime trimmed_at_{0};
  bool others_memory_ = false, others_disk_ = false;
  std::string told_;
};

}  // namespace warren
