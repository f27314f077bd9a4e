// ExclusiveQueues: those of one client, which go with it. A queue is here from the moment that
// it may exist: its declare may be decided when the conversation, or the client, is long gone.
// Owned by the client; its reactor.
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "broker/catalog/command.h"
#include "broker/service/definitions.h"

namespace warren::service {

class ExclusiveQueues : public std::enable_shared_from_this<ExclusiveQueues> {
 public:
  using Declared = std::function<void(Result<catalog::Outcome>)>;

  explicit ExclusiveQueues(Definitions& definitions)
      : definitions_(definitions) {}  // which outlives it

  bool empty() const { return queues_.empty(); }
  // As Definitions::define. REQUIRES: a shared_ptr owns this.
  void declare(catalog::DeclareQueue command, Declared done);
  // Deletes all, then calls `done`. What is under way goes as soon as it is there.
  void end(std::function<void()> done);

 private:
  void take(QueueId queue);
  void take_back(const catalog::DeclareQueue& command);

  Definitions& definitions_;
  std::set<QueueId> queues_;
  bool ended_ = false;
};

}  // namespace warren::service
