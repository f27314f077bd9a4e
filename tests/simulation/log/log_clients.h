// LogClients: named and sequenced producers, and readers, of two streams, of which one has a size
// limit. They connect to any node, and again after a failure or at random.
#pragma once

#include <array>
#include <cstdint>
#include <memory>

#include "tests/simulation/log/log_producer.h"
#include "tests/simulation/log/log_reader.h"
#include "tests/simulation/log/sequenced_producer.h"

namespace warren::simulation {

class LogClients {
 public:
  explicit LogClients(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start();
  // Stops the clients, and reads the unlimited stream from every node. REQUIRES: no more faults.
  void finish();

 private:
  static constexpr std::size_t unlimited = 0, limited = 1;

  void step();
  Process* any_process();
  // Declares the stream if that node does not know it.
  const catalog::QueueInfo* find_stream(Process& process, std::size_t stream);
  void step_producer(Process& process, std::size_t number);
  void step_reader(Process& process, std::size_t number);
  void read_all(Process& process);
  void compare_replicas(std::size_t stream);

  Cluster& cluster_;
  World& world_;
  std::array<LogChecker, 2> checkers_{LogChecker(world_), LogChecker(world_)};
  // The client with the number n uses the stream n % 2. A crash destroys its connection.
  std::array<std::weak_ptr<LogProducer>, 3> producers_;
  std::array<std::weak_ptr<LogReader>, 3> readers_;
  std::array<SequencedProducer, 2> sequenced_{SequencedProducer(world_, checkers_[unlimited], 4),
                                              SequencedProducer(world_, checkers_[limited], 5)};
  bool is_running_ = false;
};

}  // namespace warren::simulation
