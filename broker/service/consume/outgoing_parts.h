// OutgoingParts: decides which part of a client's large bodies is fetched next. Each body is sent
// part by part, a channel's bodies are sent in order, and channels take turns. Owned by the client,
// which does the fetching; pure: its reactor. docs/internals/decisions/0004-large-bodies.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>
#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/queue/content.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

struct OutgoingBody {
  GroupId group;
  std::vector<queue::BodyPart> parts;
  Bytes tail;                  // what comes after the parts
  std::function<void()> sent;  // called once the whole body is written
};

class OutgoingParts {
 public:
  using Write = std::function<void(ChannelNumber channel, const Bytes& bytes, bool last)>;
  OutgoingParts(Write write, const std::shared_ptr<MemoryBudget>& budget)
      : write_(std::move(write)), tails_(budget, Pool::output), fetches_(budget, Pool::fetches) {}

  bool busy(ChannelNumber channel) const { return bodies_.contains(channel); }
  std::size_t held_bytes() const { return tails_.bytes(); }
  void send(ChannelNumber channel, OutgoingBody body);

  // next_wanted() returns each part to fetch once, or nothing if enough fetches are in flight.
  struct Wanted {
    std::uint64_t number;  // names it in arrived() and failed()
    GroupId group;
    MessageId part;
  };
  std::optional<Wanted> next_wanted();
  bool wants_any() const;
  // Returns false if the part is gone or is not the requested one. Parts that arrive after clear()
  // are ignored. At most `room` bytes are written; the part is fetched again for the rest.
  bool arrived(std::uint64_t number, const std::optional<Bytes>& bytes, std::size_t room);
  void failed(std::uint64_t number);  // asked for again after retry()
  void retry();
  // Drops the channel's bodies, for a protocol that can abandon a message part-way.
  void cancel(ChannelNumber channel);
  // No further part of the channel's current body is fetched while it is paused.
  void set_paused(ChannelNumber channel, bool paused);
  void clear();

 private:
  static constexpr std::size_t most_asked = 2;

  struct Sending {
    OutgoingBody body;
    std::size_t next = 0;     // index of the next part
    std::size_t written = 0;  // bytes of that part
    std::uint64_t number = 0;
    enum class Part : std::uint8_t { wanted, asked, failed } part = Part::wanted;
    bool is_paused = false;

    bool wants_part() const { return part == Part::wanted && !is_paused; }
  };
  using Queue = std::deque<Sending>;  // of one channel; the first is being sent
  std::map<ChannelNumber, Queue>::iterator find(std::uint64_t number);

  void end_fetch(Sending& sending, Sending::Part next);

  const Write write_;
  Charge tails_, fetches_;
  std::map<ChannelNumber, Queue> bodies_;
  ChannelNumber last_asked_;
  std::size_t asked_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace warren::service
