// Qos2Queue: commits the QoS 2 steps of one connection and direction, in order. One transaction is
// in flight at a time, and the steps that arrive meanwhile share the next one. Owned by an
// MqttSession; lives on its reactor. docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "broker/base/fifo.h"
#include "broker/protocols/mqtt/session/record_commands.h"
#include "broker/service/message.h"

namespace warren::mqtt {

// A change to one packet id, and the publishes or the settle that are atomic with it.
struct Qos2Step {
  enum class State : std::uint8_t { incomplete, ready, refused, over_limit, dropped };

  MqttAction action = MqttAction::receive;
  std::uint16_t packet_id = 0;
  std::function<void(service::PublishResult)> done;
  State state = State::incomplete;
  bool is_alone = false;  // it gets a transaction of its own
  std::size_t bytes = 0;
  service::GroupCommands commands;
  service::OnCommit on_commit;
  MqttReservation reservation;  // for MqttAction::reserve
};

class Qos2Queue {
 public:
  using Step = std::shared_ptr<Qos2Step>;
  class Owner {
   public:
    virtual ~Owner() = default;
    // The queue has stopped, because later steps must not overtake the one that failed.
    virtual void on_step_failed(const service::CommitResult& result) = 0;
    virtual void on_steps_finished() = 0;
  };

  Qos2Queue(runtime::Scheduler& reactor, service::Groups& groups, const RecordAddress& record,
            Owner& owner)
      : reactor_(reactor), groups_(groups), record_(record), owner_(owner) {}
  ~Qos2Queue() { stop(); }

  // Reserves the step's place in the order; complete() or refuse() must follow. `done` may be null.
  // It runs in a later task, unless the queue stops first.
  Step add(MqttAction action, std::uint16_t packet_id,
           std::function<void(service::PublishResult)> done);
  // `on_commit` may be null. It is called once, even if the queue stops.
  void complete(Qos2Step& step, service::GroupCommands commands, service::OnCommit on_commit);
  // The queue fails when it reaches this step. Does nothing if the step is complete.
  void refuse(Qos2Step& step);
  // Only this step fails, with PublishResult::over_limit. Does nothing if the step is complete.
  void refuse_over_limit(Qos2Step& step);
  // Drops the first incomplete step and all later ones.
  void drop_incomplete();
  // Drops all steps that have not been sent, and those that are added later.
  void stop();

  bool empty() const { return waiting_.empty() && !is_committing_; }
  // The size of the complete steps that have no result yet.
  std::size_t bytes() const { return bytes_; }

 private:
  using Steps = std::vector<Step>;

  void schedule();
  void advance();
  Steps take_batch();
  void commit(const Steps& batch);
  void on_result(const Steps& batch, const service::CommitResult& result);
  void drop_from(std::size_t first);
  void fail_with(const service::CommitResult& result);

  runtime::Scheduler& reactor_;
  service::Groups& groups_;
  const RecordAddress& record_;
  Owner& owner_;
  Fifo<Step> waiting_;
  std::size_t bytes_ = 0;
  bool is_committing_ = false, is_scheduled_ = false;
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
