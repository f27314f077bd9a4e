// QueueMover: drives one move on the leader of the source group. It copies the queue while that
// works, and then tries to switch. Any failure ends in a rest, after which it continues the copy.
// It has no durable state, so a new leader simply makes a new one. Owned by LeaderMoves; pure.
// docs/internals/decisions/0040-moving-a-queue.md.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/moves/queue_move.h"
#include "broker/queue_group/moves/move_context.h"
#include "broker/queue_group/moves/move_queries.h"
#include "broker/queue_group/moves/queue_copier.h"

namespace warren::queue_group {

class QueueMover {
 public:
  QueueMover(MoveContext& context, const catalog::QueueMove& move);

  // `move` is the catalog's current record. `rate` is in bytes per second.
  void turn(const catalog::QueueMove& move, std::uint64_t rate, BootTime now);
  BootTime next_deadline() const { return deadline_; }
  // Stops whatever it has begun. The caller aborts a switch.
  void rest(std::string waiting_for, Milliseconds time, BootTime now);
  void on_result(std::uint64_t number, const Result<queue::Outcome>& result, BootTime now);
  void on_notice(const queue::MoveNotice& notice) { reports_[notice.session] = notice; }

  const catalog::QueueMove& move() const { return move_; }
  bool is_resting() const { return stage_ == Stage::resting; }
  // True if the catalog's record is a switch that this mover still pursues.
  bool owns_switch(const catalog::QueueMove& move) const;
  bool holds_dead_letters() const { return stage_ >= Stage::settling; }
  MoveProgress progress() const;

 private:
  enum class Stage : std::uint8_t {
    resting,
    timing,     // reads the target's clock
    starting,   // waits for the target to accept the copy
    copying,    // until little is left
    settling,   // waits for the queue's dead letters that are under way
    proposing,  // waits for the catalog to begin the switch
    draining,   // waits for all nodes to stop using the queue
    sending,    // sends the rest
    finishing,  // waits for the catalog to switch the queue
  };
  struct Sent {
    std::optional<queue::MoveAction> action;  // empty for a part, or a command of the catalog
    std::uint64_t cost = 0;
  };
  struct Clocks {
    std::int64_t shift_ms = 0;
    BootTime error = never;  // the round trip of the best reading
    BootTime asked_at{0};
    int readings = 0;
  };
  struct Pace {
    BootTime next_piece{0}, next_look{0}, next_review{0};
    std::uint64_t backlog = 0, reviewed_backlog = 0, copied = 0;  // costs
    bool is_outrun = false;
  };

  void enter(Stage stage, Milliseconds limit, BootTime now);
  void give_up(BootTime now);
  bool follow_catalog(const catalog::QueueMove& move, BootTime now);
  std::string obstacle(BootTime now);
  void read_clock(BootTime now);
  void on_clock(Stamp target_time, BootTime now);
  void on_step(queue::MoveAction action, queue::Outcome outcome, BootTime now);
  void copy(std::uint64_t rate, BootTime now);
  void review(BootTime now);
  void drain(BootTime now);
  void capture(std::vector<SessionId> sessions, BootTime now);
  void send_rest();
  void send_pieces(std::uint64_t rate, BootTime now);
  void send(QueueCopier::Piece piece);
  void send(queue::MoveAction action, std::string payload = {});
  void propose(catalog::SwitchStep step);
  Milliseconds scaled(Milliseconds time) const;

  MoveContext& context_;
  catalog::QueueMove move_;
  QueueCopier copier_;
  Stage stage_ = Stage::resting;
  BootTime stage_ends_{0};
  BootTime deadline_{0};
  std::string waiting_for_;
  int failed_switches_ = 0;
  bool must_restart_ = false;  // the target has refused its copy as incomplete
  Clocks clocks_;
  Pace pace_;
  std::map<std::uint64_t, Sent> sent_;  // without a result, by number
  std::uint64_t cost_in_flight_ = 0;
  std::map<SessionId, queue::MoveNotice> reports_;  // each node's last `drained` or `busy`
  std::deque<queue::MoveStep> last_steps_;          // follow the rest of the messages
};

}  // namespace warren::queue_group
