// Transaction: what a transactional conversation has published and settled since its last commit or
// rollback, and how far its commit has come. Owned by the conversation; pure: its reactor.
// Source: AMQP 0-9-1 class tx; docs/decisions/0006-transactions.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "broker/queue/client_command.h"
#include "broker/service/delivery.h"
#include "broker/service/destinations.h"

namespace warren::service {

// Each group's are one batch, and so one log entry (Groups::submit_whole).
using GroupCommands = std::vector<std::pair<GroupId, std::vector<queue::ClientCommand>>>;

struct Transaction {
  // A message that was checked and routed when it came.
  struct Published {
    queue::Publish command;  // but for its origin and queues
    queue::Content whole;    // with what of its body was kept here: to be returned, or as a reply
    Destinations to;         // empty: it is returned by the commit
    bool mandatory = false;
  };
  struct Settled {
    Handed handed;
    queue::SettleKind kind;
  };
  // Whether a body goes ahead of its message, since the entry would have more than `most` with it.
  // Not if it is wanted here: as a reply, or to be returned.
  bool sends_ahead(std::size_t body, const Destinations& to, std::size_t most) const;
  void add(Published one);
  // A rollback: what went ahead is dropped.
  GroupCommands take_back(const queue::Origin& origin);

  enum class Phase : std::uint8_t {
    open,
    publishing,  // commit: the publishes have no outcome yet
    settling     // all of them were accepted; the settles have none yet
  };

  // The commit begins. Its phases each end with the last decide(): one for each command that was
  // taken, for each reply that the owner adds to `undecided`, and one when all are on their way.
  void begin(std::uint64_t of_commit);
  GroupCommands take_publishes(const queue::Origin& origin);
  // REQUIRES: decide() said so. What was read from a stream, or is somebody else's, is passed over.
  GroupCommands take_settles(const queue::Origin& origin);
  enum class Next : std::uint8_t { wait, settle, end };
  // REQUIRES: undecided > 0.
  Next decide(bool accepted);
  // Of the command whose origin has that number behind the given tag. Who commits a prepared
  // message is refused if no group had it.
  bool accepts(std::uint64_t number, queue::OutcomeCode code);

  std::vector<Published> published;
  std::vector<Settled> settled;
  std::size_t octets = 0;  // of `published`, as an entry has them
  Phase phase = Phase::open;
  std::uint64_t wait = 0;     // the owner's name for the commit
  std::size_t undecided = 0;  // commands and replies of this phase
  bool refused = false;       // one of them was not accepted

  struct Commit {  // of a prepared message
    std::size_t undecided = 0;
    bool had = false;  // by a group that is decided
  };
  std::vector<Commit> commits;
  bool commits_nothing = false;  // one of them reaches no queue
};

}  // namespace warren::service
