// SessionCommands: tracks a node's commands to one group from submission to outcome. It forms the
// batches and decides when publishers must wait. A part of QueueSession; pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "broker/queue_group/notifications.h"
#include "broker/queue_group/session/batch_compressor.h"
#include "broker/queue_group/session/held_queues.h"
#include "broker/queue_group/session/holdings.h"
#include "broker/queue_group/session/host_watch.h"
#include "broker/queue_group/session/open_prepares.h"
#include "broker/queue_group/session/publisher_mix.h"
#include "broker/queue_group/session/rejecting_queues.h"
#include "broker/queue_group/session/session_config.h"
#include "broker/queue_group/session/undecided_commands.h"

namespace warren::queue_group {

// Whether commands must go into the same batch, and therefore the same log entry.
enum class Together : std::uint8_t { no, yes };

class SessionCommands {
 public:
  // `has_host` is true for a node's local group. Clients do not wait for that node while it is
  // unreachable: their messages are held instead.
  SessionCommands(const SessionConfig& config, session::ClientStream& stream,
                  Notifications& notifications, bool has_host);
  ~SessionCommands();

  void submit(std::vector<queue::ClientCommand> commands, Together together, BootTime now);
  void submit_silently(queue::ClientCommand command, BootTime now);  // reports no outcome
  void drop_uploads(std::uint64_t key, BootTime now);
  // Uses `holdings` to translate the messages in settles to the checkouts that the leader knows.
  void make_batches(CatalogIndex catalog_index, Holdings& holdings, BootTime now);
  // True if a turn should make no batches yet. A request that must follow them still does.
  bool gathers_publishes(BootTime now) const;
  void enable_compression() { compressor_.enable(); }
  void on_decided(const session::Decided& decided, BootTime now);
  void on_host_activity(BootTime now);
  void on_host_gone() { host_ = Host::gone; }  // the host's queues are lost with it
  void on_ended();
  void tick(BootTime now);

  bool writable(BootTime now) const;
  std::uint64_t submitted() const { return submitted_; }  // total since the session began
  // True if the first `count` commands have an outcome, or are held for an unreachable host.
  bool has_decided(std::uint64_t count) const {
    return decided_ >= count || (host_ == Host::unreachable && held_.is_recorded());
  }
  bool empty() const { return submitted_ == decided_; }
  bool has_uploads() const { return !uploads_.empty(); }

  HeldQueues& held() { return held_; }
  const HeldQueues& held() const { return held_; }
  RejectingQueues& rejecting() { return rejecting_; }
  bool has_delivered_held() const;  // the host has applied every command that was held

 private:
  enum class Host : std::uint8_t { none, reachable, unreachable, gone };

  UndecidedCommand waiting_for(const queue::ClientCommand& command, BootTime now) const;
  bool lacks_upload(const queue::ClientCommand& command) const;
  void take(queue::ClientCommand&& command, const UndecidedCommand& waiting, BootTime now);
  void count(const UndecidedCommand& waiting, BootTime now);
  void adopt(std::vector<queue::ClientCommand> commands, BootTime now);  // REQUIRES: none unsent
  void add(queue::ClientCommand&& command, const UndecidedCommand& waiting, BootTime now);
  void decide(const UndecidedCommand& command, queue::Outcome outcome);
  void answer(const UndecidedCommand& command, queue::Outcome outcome);
  queue::Outcome unknown_outcome(const UndecidedCommand& command) const;
  bool has_ended() const { return stream_.phase() == session::ClientStream::Phase::ended; }
  BootTime patience() const;
  bool delays_light_publishers(BootTime now) const;
  bool favours_floods(BootTime now) const;
  void share_room();

  // These take the position of the first unsent command to look at.
  void track_transactions(std::size_t first);
  void hold_unsent(std::size_t first);
  std::size_t drop_lost(std::size_t first);  // returns how many it has removed
  void hold_all();
  void hold(const queue::ClientCommand& command, UndecidedCommand& waiting);
  void answer_held(std::span<UndecidedCommand> commands);
  void set_held_bytes(std::uint64_t bytes);
  std::uint64_t held_limit() const;
  void watch_host(BootTime now);

  const SessionConfig& config_;
  session::ClientStream& stream_;
  Notifications& notifications_;
  Host host_;
  HostWatch watch_;
  BatchCompressor compressor_;
  PublisherMix mix_;
  std::vector<queue::ClientCommand> unsent_;  // not yet in a batch
  UndecidedCommands undecided_;
  std::uint64_t bytes_ = 0;   // size of all commands without an outcome
  std::uint64_t shared_ = 0;  // the part of `bytes_` counted in the PublishRoom
  std::uint64_t submitted_ = 0, decided_ = 0;
  std::set<queue::UploadId> uploads_;  // have begun, and no publish references them yet
  HeldQueues held_;
  RejectingQueues rejecting_;
  OpenPrepares prepares_;
  std::uint64_t held_bytes_ = 0;    // the sum of UndecidedCommand::held_bytes
  std::uint64_t held_through_ = 0;  // `submitted_` when the host was last unreachable
  std::size_t answered_marks_ = 0;  // the commands that need no more marks have been answered
};

}  // namespace warren::queue_group
