// MqttClients: runs some MqttDevices, which fill two queues. The queues are read only after the
// faults have ended, so that MqttChecker sees their exact order. It also runs an
// MqttLateWriter, and can run MqttSubscribers.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "tests/simulation/clients/mqtt_device.h"
#include "tests/simulation/clients/mqtt_late_writer.h"
#include "tests/simulation/clients/mqtt_subscriber.h"

namespace warren::simulation {

class MqttClients final : private service::GroupSink {
 public:
  explicit MqttClients(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start_subscribers();
  void start_devices();
  // They only finish what they have begun.
  void wind_down() { is_finishing_ = true; }
  // Runs the world until all exchanges and wills are finished, and checks the queues.
  // REQUIRES: the cluster is healed.
  void finish();

 private:
  void step(MqttDevice& device);
  void step(MqttSubscriber& subscriber);
  void step_late_writer();
  bool declare_targets();
  bool await(const std::function<std::string()>& leftover);
  std::string unfinished_work() const;
  std::string unread_messages() const;
  void read_targets();
  void on_outcomes(std::span<const queue::CommandOutcome>) override {}
  void on_deliveries(std::vector<queue::Delivery> deliveries) override;

  Cluster& cluster_;
  World& world_;
  MqttChecker checker_{world_};
  std::vector<catalog::QueueInfo> targets_;
  std::deque<MqttDevice> devices_;
  std::deque<MqttSubscriber> subscribers_;
  MqttLateWriter late_writer_{cluster_};
  service::Groups* reader_ = nullptr;
  std::uint64_t reader_key_ = 0;
  bool is_running_ = false, is_finishing_ = false;
};

}  // namespace warren::simulation
