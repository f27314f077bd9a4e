// LetterDoor: the production worker of dead letters, over a simulated node. What it asks about
// prepared messages goes to who answers it, and to no queue.
#pragma once

#include <functional>
#include <vector>

#include "broker/service/dead_letter_worker.h"
#include "tests/simulation/key.h"
#include "tests/simulation/node_door.h"

namespace warren::simulation {

class LetterDoor final : public NodeDoor {
 public:
  LetterDoor(Process& process, std::function<void(const Key&)> ask);
  void take(GroupId source, std::vector<replica::DeadLetterJob> letters);

  void submit(GroupId group, std::vector<queue::ClientCommand> commands) override;

 private:
  const std::function<void(const Key&)> ask_;
  cluster::DeadLetterWorker worker_;
};

}  // namespace warren::simulation
