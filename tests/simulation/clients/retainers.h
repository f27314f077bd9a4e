// Retainers: clients that replace and delete retained messages, and read them with the production
// code. A scan must not return a value that a confirmed publish had replaced before it began, and
// must not omit a topic that stayed unchanged.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>

#include "broker/service/retained/retained_scan.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class Retainers {
 public:
  explicit Retainers(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start() { step(); }
  void stop() { is_stopped_ = true; }
  void on_node_lost(NodeId node);

 private:
  static constexpr std::size_t topic_count = 12;

  // One publish. Its version is its index among those of its topic.
  struct Write {
    bool is_awaited = true;
    bool vanishes = false;  // it is a deletion, or expires
    BootTime confirmed_at = BootTime::max();
  };
  struct Reader {
    NodeId node;
    BootTime began{};
    std::unique_ptr<service::RetainedScan> scan;
    std::array<std::optional<std::size_t>, topic_count> versions{};
  };

  void step();
  void write(Process& process, std::uint64_t reactor);
  void read(Reader& reader);
  void check(const Reader& reader, std::size_t topic);

  Cluster& cluster_;
  World& world_;
  std::array<std::deque<Write>, topic_count> writes_;
  std::array<Reader, 3> readers_;
  bool is_stopped_ = false;
};

}  // namespace warren::simulation
