// PreferredReplicas: decides which partitions of a Fetch are redirected to a node in the consumer's
// zone (KIP-392). It first asks that node whether its replica is current. Owned by the connection's
// part in fetch.cpp; lives on its reactor.
// docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/connection_context.h"
#include "broker/protocols/kafka/handlers/fetch/fetch_session.h"
#include "broker/protocols/kafka/handlers/fetch/redirect_history.h"
#include "broker/runtime/timer.h"

namespace warren::kafka {

// The preferred node, by the partition's slot in its session.
using Redirects = std::map<std::size_t, NodeId>;

class PreferredReplicas {
 public:
  using Then = std::function<void(Redirects)>;

  // `history` must outlive it.
  PreferredReplicas(ConnectionContext& context, RedirectHistory& history)
      : context_(context), history_(history), timer_(context.node().reactor()) {}

  // Calls `then` at once, unless other nodes have to be asked. REQUIRES: the session is prepared.
  void choose(FetchSession& session, std::string_view zone, Then then);

 private:
  using Replica = std::pair<GroupId, NodeId>;
  struct Candidate {
    std::size_t slot = 0;
    QueueId stream;
    Replica replica;
  };
  struct Round {
    std::vector<Candidate> candidates;  // those of one slot in the order of preference
    Then then;
    std::map<Replica, bool> is_current{};
    std::size_t answers = 0;
  };

  std::vector<Candidate> find_candidates(const FetchSession& session, std::string_view zone);
  void ask(const Candidate& candidate);
  void finish();

  ConnectionContext& context_;
  RedirectHistory& history_;
  std::shared_ptr<Round> round_;
  std::map<Replica, BootTime> lagging_until_;  // they are not asked again before that time
  runtime::Timer timer_;
};

}  // namespace warren::kafka
