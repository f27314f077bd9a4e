// Intake: decides whether one client may bring more publishes, by the alarm and by the octets that
// it has waiting on this node. Owned by the client; its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include "broker/service/broker.h"
#include "broker/service/turn.h"

namespace warren::service {

class Intake {
 public:
  Intake(const Broker& broker, Turn& turn) : broker_(broker), turn_(turn) {}

  bool is_full() const;
  // The reason that the program is to be told; empty: it is not blocked.
  std::string_view blocked_by() const;
  // It has begun a publish during the alarm.
  bool is_alarmed() const { return alarmed_; }

  void on_publish();
  void on_alarm_changed();
  // The client's farewell has arrived behind its publishes. Those pass in spite of the alarm.
  void let_leave();

  // Octets that wait for a route, and octets of parts that are not committed; below 0: fewer.
  void add_waiting(std::int64_t octets);
  void add_uploading(std::int64_t octets);

 private:
  const Broker& broker_;
  Turn& turn_;
  std::size_t waiting_octets_ = 0, uploading_octets_ = 0;
  bool alarmed_ = false, leaving_ = false;
};

}  // namespace warren::service
