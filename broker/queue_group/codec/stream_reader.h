// What the payloads of a session's stream are made of, read; see stream_codec.h. Contents share the
// payload's buffer.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/queue_group/codec/stream_writer.h"

namespace warren::queue_group::stream_wire {

class Reader : public ByteReader {
 public:
  explicit Reader(const Bytes& payload) : ByteReader(payload.view()), payload_(payload) {
    const std::uint8_t version = u8();
    bad_version_ = version != stream_version && version != filter_version;
    kind_ = u8();
  }
  std::uint8_t kind() const { return kind_; }
  bool good() const { return !bad_version_ && ok() && at_end(); }
  // Of a list whose items are at least one octet each.
  std::uint64_t count() {
    std::uint64_t n = varint();
    if (n <= remaining()) return n;
    (void)raw(n);  // marks the input as bad
    return 0;
  }

  template <typename Id>
  Id id() {
    return Id(static_cast<typename Id::integer_type>(varint()));
  }
  queue::Held held() {
    queue::Held h;
    h.message.entry = id<EntryIndex>();
    h.message.slot = id<Slot>();
    h.checkout.term = id<Term>();
    h.checkout.counter = varint();
    return h;
  }
  template <typename Read>
  auto list(Read&& read) {
    std::vector<decltype(read())> items;
    for (std::uint64_t left = count(); left > 0 && ok(); --left)
      items.push_back(read());
    return items;
  }
  std::vector<queue::Held> helds() {
    return list([this] { return held(); });
  }
  template <typename Id>
  std::vector<Id> ids() {
    return list([this] { return id<Id>(); });
  }
  std::optional<Error> error() {
    if (!boolean()) return std::nullopt;
    Error e;
    e.code = static_cast<ReplyCode>(varint());
    e.text = string();
    return e;
  }
  queue::Consumer consumer() {
    queue::Consumer c;
    c.number = id<ConsumerNumber>();
    c.queue = id<QueueId>();
    c.tag = string();
    c.channel = varint();
    c.prefetch = static_cast<std::uint32_t>(varint());
    c.no_ack = boolean();
    c.exclusive = boolean();
    c.priority = static_cast<std::int32_t>(zigzag());
    const std::uint8_t follows = u8();
    if ((follows & reading_flag) != 0) c.reading = reading();
    if ((follows & filter_flag) != 0) c.filter = string();
    if ((follows & link_credit_flag) != 0) {
      c.delivery_limit = varint();
      c.delivered = varint();
    }
    if ((follows & fencing_epoch_flag) != 0) c.fencing_epoch = id<queue::FencingEpoch>();
    c.seniority = seniority();
    return c;
  }
  queue::Seniority seniority() {
    const Term term = id<Term>();
    return {term, varint()};
  }
  queue::StreamReading reading() {
    queue::StreamReading r;
    r.from = static_cast<queue::StreamPoint>(u8());
    r.at = varint();
    const std::uint8_t tracking = u8();
    r.tracked = tracking > 0;
    r.is_automatic = tracking == 2;
    std::uint64_t n = count();
    for (std::uint64_t i = 0; i < n && ok(); ++i)
      r.filters.emplace_back(string());
    r.match_unfiltered = boolean();
    if (r.from > queue::StreamPoint::time || tracking > 2)
      (void)raw(remaining() + 1);  // marks it as bad
    return r;
  }
  queue::StreamClaim stream_claim() {
    queue::StreamClaim c;
    c.next = id<Ordinal>();
    c.unacknowledged = varint();
    c.acknowledged = varint();
    c.read_through = id<Ordinal>();
    const std::uint8_t flags = u8();
    c.begun = (flags & begun_flag) != 0;
    c.pulls = (flags & pulls_flag) != 0;
    return c;
  }
  Bytes octets() { return Bytes(payload_.owner(), string()); }
  Bytes remaining_bytes() { return Bytes(payload_.owner(), raw(remaining())); }
  queue::BodyPart part() {
    queue::BodyPart part;
    part.at.entry = id<EntryIndex>();
    part.at.slot = id<Slot>();
    part.size = static_cast<std::uint32_t>(varint());
    return part;
  }
  queue::Delivery delivery() {
    queue::Delivery d;
    d.consumer = id<ConsumerNumber>();
    d.queue = id<QueueId>();
    d.held = held();
    d.entry_term = id<Term>();
    const std::uint8_t flags = u8();
    d.redelivered = (flags & redelivered_flag) != 0;
    d.delivery_count = static_cast<std::uint32_t>(varint());
    d.acquired_count = static_cast<std::uint32_t>(varint());
    if ((flags & offset_flag) != 0) {
      d.offset = id<Ordinal>();
      d.number = varint();
    }
    if ((flags & number_flag) != 0) d.number = varint();
    if ((flags & parts_flag) != 0) d.parts = list([this] { return part(); });
    d.content.owner = payload_.owner();
    d.content.exchange = string();
    d.content.routing_key = string();
    d.content.properties = string();
    d.content.body = string();
    if ((flags & native_flag) != 0) d.content.native = string();
    d.content.dead_letter = (flags & dead_letter_flag) != 0;
    d.content.has_bcc = (flags & bcc_flag) != 0;
    return d;
  }

 private:
  const Bytes& payload_;
  bool bad_version_ = false;
  std::uint8_t kind_ = 0;
};

}  // namespace warren::queue_group::stream_wire
