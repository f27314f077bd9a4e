// OutgoingParts: decides which part of one client's large bodies is fetched next. Each body goes
// part by part, the bodies of a conversation follow each other, and conversations take turns. Owned
// by the client, which fetches; pure: its reactor. docs/decisions/0004-large-bodies.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>
#include "broker/base/bytes.h"
#include "broker/base/ids.h"
#include "broker/queue/content.h"

namespace warren::service {

struct OutgoingBody {
  GroupId group;
  std::vector<queue::BodyPart> parts;
  Bytes tail;                  // what comes after the parts
  std::function<void()> sent;  // all of it is written
};

class OutgoingParts {
 public:
  using Write = std::function<void(ChannelNumber conversation, const Bytes& octets, bool last)>;
  explicit OutgoingParts(Write write) : write_(std::move(write)) {}

  bool busy(ChannelNumber conversation) const { return bodies_.contains(conversation); }
  void send(ChannelNumber conversation, OutgoingBody body);

  // What to fetch now, once each. Nothing: enough is on its way.
  struct Wanted {
    std::uint64_t number;  // names it in arrived() and failed()
    GroupId group;
    MessageId part;
  };
  std::optional<Wanted> next_wanted();
  // False: it is gone, or not what was asked for. Parts that come after clear() do nothing.
  bool arrived(std::uint64_t number, const std::optional<Bytes>& octets);
  void failed(std::uint64_t number);  // asked for again after retry()
  void retry();
  void clear();

 private:
  static constexpr std::size_t most_asked = 2;

  struct Sending {
    OutgoingBody body;
    std::size_t next = 0;  // of the parts
    std::uint64_t number = 0;
    enum class Part : std::uint8_t { wanted, asked, failed } part = Part::wanted;
  };
  using Queue = std::deque<Sending>;  // of one conversation; the first is being sent
  std::map<ChannelNumber, Queue>::iterator find(std::uint64_t number);

  const Write write_;
  std::map<ChannelNumber, Queue> bodies_;
  ChannelNumber last_asked_;
  std::size_t asked_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace warren::service
