// MqttSession: one connection's ownership of a replicated MQTT session, from CONNECT until the
// connection ends or another one takes over. Owned by the connection; lives on its reactor.
//  docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <boost/container/flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "broker/base/lazy.h"
#include "broker/protocols/mqtt/session/mqtt_writer.h"
#include "broker/protocols/mqtt/session/qos2_queue.h"
#include "broker/protocols/mqtt/session/record_commands.h"
#include "broker/protocols/mqtt/state/mqtt_inventory.h"

namespace warren::mqtt {

class SessionOpener;

enum class MqttSessionLoss : std::uint8_t {
  taken_over,
  unavailable  // a command failed or has an unknown result, or this node was declared dead
};

// The state of the packet id that an outbound message needs.
enum class PacketIdState : std::uint8_t {
  free,
  reserving,  // for this message; the commit is pending
  reserved,   // for this message, which may be sent
  abandoned   // reserved for an earlier message; the client must release it first
};

// Called from the reactor, never from within a call to the session, and not after close(). The sink
// may close the session, but must not destroy it.
class MqttSessionSink {
 public:
  virtual ~MqttSessionSink() = default;
  // Errors: 405, taken over in the meantime; 506, a limit; 541, the cluster is unavailable.
  virtual void on_session_opened(Result<bool> is_present) = 0;
  // The connection must close. Only follows a successful open.
  virtual void on_session_lost(MqttSessionLoss loss) = 0;
  // The results of inbound QoS 2 messages, in order, and never `unknown`. No queue has a refused
  // message, and its packet id is free.
  virtual void on_received(std::uint16_t packet_id, service::PublishResult result) = 0;
};

class MqttSession final : private service::GroupSink, private Qos2Queue::Owner {
 public:
  struct Open {
    std::string vhost, client_id;
    bool clean_start = false;
    std::uint32_t expiry_s = 0;
    std::string will;  // from encode_will(), or empty
    std::uint32_t will_delay_s = 0;
    std::string exchange{};  // of its subscriptions
    // When the CONNECT reached this node. It does not end the session of a later connection.
    std::optional<BootTime> arrived_at{};
  };
  struct Close {
    bool drops_will = false;
    std::optional<std::uint32_t> expiry_s;  // none: unchanged
  };

  MqttSession(const MqttPorts& ports, MqttSessionSink& sink);
  // Does what close() and end_writes() have not done yet.
  ~MqttSession() override;

  // Succeeds once the previous connection is fenced, its will has been published, and the queues
  // of an ended session are deleted. Call it once.
  void open(Open request);
  // Disconnects after the QoS 2 steps that are complete. The will is dropped if open() has not
  // succeeded. `done` may be null, and may destroy the session. Call it at most once.
  void close(Close how, std::function<void()> done);
  // Call it after close() is done, once the connection has submitted its last retained message and
  // change of subscriptions. Until these are decided, a successor has to fence the connection.
  void end_writes();

  // The following functions REQUIRE a successful open. Their `done` runs after the commit, unless
  // the session is lost or closed first.
  GroupId group() const { return record_.group; }
  MqttEpoch epoch() const { return record_.epoch; }
  MqttWriter& writer() { return writer_; }
  // Reports a takeover or a timeout to the sink, and otherwise calls `done`.
  void verify(std::function<void()> done);
  // False if a present session lacked a queue or a subscription when it was opened.
  bool is_complete() const { return is_complete_; }
  // Like verify(). It adds the session's current queues.
  void record_inventory(MqttInventory subscriptions, std::function<void()> done);

  // Inbound QoS 2. An id counts as received from receive() until it is released or refused.
  bool has_received(std::uint16_t packet_id) const { return received_.contains(packet_id); }
  bool is_receiving() const { return receiving_ > 0; }
  // The step must be completed in inbound(). REQUIRES: not has_received(packet_id).
  Qos2Queue::Step receive(std::uint16_t packet_id);
  void release(std::uint16_t packet_id, std::function<void()> done);
  Qos2Queue& inbound() { return created(inbound_); }

  // Outbound QoS 2. These ids needed a PUBREL when the session was opened, oldest first.
  std::span<const std::uint16_t> unreleased() const { return *unreleased_; }
  PacketIdState state_of(const MqttReservation& wanted) const;
  // The reservation lasts until deliver() or complete_delivery(). REQUIRES: the id is free.
  void reserve(const MqttReservation& wanted, std::function<void()> done);
  // The step must be completed in outbound().
  Qos2Queue::Step deliver(std::uint16_t packet_id, std::function<void()> done);
  void record_delivered(std::uint16_t packet_id, std::function<void()> done);
  void complete_delivery(std::uint16_t packet_id, std::function<void()> done = {});
  Qos2Queue& outbound() { return created(outbound_); }

 private:
  // `left`: the record still lists the connection, because of its writer.
  enum class State : std::uint8_t { opening, open, lost, closing, left, closed };
  struct Reserved {
    MqttReservation reservation;
    bool is_committed = false;
  };

  RecordCommands::OnOutcome if_still_owner(std::function<void()> done);
  void end_reservation(std::uint16_t packet_id);
  Qos2Queue& created(std::unique_ptr<Qos2Queue>& steps);
  std::function<void(service::PublishResult)> while_open(std::function<void()> done);
  void lose(MqttSessionLoss loss);
  void stop_steps();
  void disconnect();
  MqttOperation disconnect_operation();

  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  peers::ReplyStatus on_reply(std::uint64_t secret, const queue::Content* content) override;
  void on_incarnation_lost() override;
  void on_step_failed(const service::CommitResult& result) override;
  void on_steps_finished() override;

  const MqttPorts ports_;
  MqttSessionSink& sink_;
  RecordCommands commands_;
  RecordAddress record_;
  MqttWriter writer_{ports_, record_};
  State state_ = State::opening;
  bool is_verifying_ = false, is_complete_ = true;
  Close how_;
  std::function<void()> on_closed_;
  std::unique_ptr<SessionOpener> opener_;
  boost::container::flat_set<std::uint16_t> received_;
  std::size_t receiving_ = 0;  // inbound messages without a result
  Lazy<std::vector<std::uint16_t>> unreleased_;
  Lazy<std::map<std::uint16_t, Reserved>> reserved_;
  // Separate, because a full queue that refuses a publish must not roll back an acknowledgement.
  std::unique_ptr<Qos2Queue> inbound_, outbound_;
};

}  // namespace warren::mqtt
