// TransactionClients: transactional Kafka producers, two of which share an id, with readers of
// their records and offsets, and an operator who aborts transactions.
#pragma once

#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "tests/simulation/cluster.h"
#include "tests/simulation/log/transactions/committed_reader.h"
#include "tests/simulation/log/transactions/transactional_producer.h"

namespace warren::simulation {

class TransactionClients {
 public:
  explicit TransactionClients(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  void start();
  // Each id must commit once more. Then the producers fall silent, all transactions must end, and
  // everything is read again. REQUIRES: no more faults.
  void finish();

 private:
  void step();
  // Null unless the chosen node knows both topics.
  Process* any_process();
  std::shared_ptr<CommittedReader> begin_reading(Process& process, std::size_t stream, bool waits);
  void fetch_offsets(Process& process);
  void abort_as_operator(Process& process);
  void count_inherited_work();
  bool are_all_ended();
  void await(const std::function<bool()>& condition, const std::string& violation);
  void read_again(std::size_t stream);

  Cluster& cluster_;
  World& world_;
  IsolationChecker checker_{world_};
  std::deque<TransactionalProducer> producers_;
  std::size_t active_producers_ = 0;  // the first ones
  std::array<std::weak_ptr<CommittedReader>, IsolationChecker::streams> readers_;
  std::optional<IsolationChecker::Offsets> fetched_;  // the last result with only stable offsets
  std::map<GroupId, Term> terms_;
  bool is_running_ = false, is_finishing_ = false;
};

}  // namespace warren::simulation
