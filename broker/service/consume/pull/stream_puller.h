// StreamPuller: delivers a stream's records to one consumer, within its prefetch, its link credit
// and its filters. The leader only says where it starts, and permits the deliveries of a single
// active consumer. While the leader sends the messages itself, the puller only counts them. Owned
// by PullingGroups; lives on its reactor. docs/internals/decisions/0011-streams.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "broker/inspect/log/log_rows.h"
#include "broker/queue_group/stream_filter.h"
#include "broker/runtime/timer.h"
#include "broker/service/callback_guard.h"
#include "broker/service/consume/pull/byte_window.h"
#include "broker/service/consume/pull/pull_ports.h"
#include "broker/service/consume/pull/record_reader.h"

namespace warren::service {

class StreamPuller {
 public:
  struct Context {
    const PullPorts& ports;
    GroupId group;
    GroupSink& sink;                   // may destroy the puller
    queue::SessionFlow& flow;          // of the reactor's consumers in that group
    const std::size_t& page_bytes;     // the current limit for one read
    PageSlots& slots;                  // of the reactor's consumers
    std::function<void()> on_damaged;  // the consumer cannot continue; may destroy the puller
  };

  // REQUIRES: the leader has admitted the consumer, and consumer.reading is set.
  StreamPuller(Context context, queue::Consumer consumer);
  // Answers a waiting drain, and cancels the read. The puller must be destroyed next.
  void stop();

  const queue::Consumer& consumer() const { return consumer_; }
  bool pulls() const { return phase_ != Phase::pushed; }
  inspect::LogPosition position() const;

  // --- From the leader.
  void on_pushed(const queue::Delivery& delivery);
  void on_position(Ordinal next) { position_ = next; }
  // Completes the leader's answer to a CheckLink. REQUIRES: `end` is LinkStatus::end.
  void check_link(Ordinal end, bool drain, Done<queue::LinkStatus> done);

  // --- From the channel. Returns true if the leader needs it too.
  bool apply(const queue_group::Credit& credit);

 private:
  enum class Phase : std::uint8_t {
    pushed,   // the leader sends the messages
    stopped,  // it must ask the leader where to read
    delayed,  // the same, after the next tick
    asking,   // it waits for a permit
    reading,
  };
  // Messages that are delivered together.
  struct Run {
    std::vector<queue::Delivery> deliveries;
    std::vector<Ordinal> offsets;
    bool is_unfinished = false;  // it was cut short to let other work run
  };
  struct LinkCheck {
    Ordinal end;
    std::uint32_t ticks_left = 0;  // until it is answered in any case
    Done<queue::LinkStatus> done;
  };

  void wake();
  void step();
  void read();
  Run collect();
  bool is_wanted(const RecordReader::Record& record, Stamp wall_time);
  std::uint64_t room() const;
  bool needs_permit() const;
  void ask_permit(Run run);
  void on_permit(const Result<queue::PullPermit>& permit);
  void hand_out(std::vector<queue::Delivery> deliveries);
  void answer_link_check();
  void schedule_tick();
  void on_tick();

  const Context context_;
  queue::Consumer consumer_;  // with the current prefetch, delivery limit and count of deliveries
  Phase phase_ = Phase::pushed;
  bool is_compacted_ = false, is_shared_ = false;  // by the stream's arguments
  bool is_active_ = true;
  bool is_scheduled_ = false;
  std::optional<Ordinal> position_;  // all records below were delivered or skipped
  std::uint64_t acknowledged_ = 0;   // messages, ever
  RecordReader reader_;
  queue_group::ReaderFilters filters_;
  ByteWindow window_;
  std::vector<queue::Delivery> proposed_;  // wait for a permit
  std::optional<LinkCheck> link_check_;
  runtime::Timer timer_;
  CallbackGuard guard_;
};

}  // namespace warren::service
