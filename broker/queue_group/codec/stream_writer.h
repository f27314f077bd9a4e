// What the payloads of a session's stream are made of, written; see stream_codec.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/queue_group/codec/stream_codec.h"

namespace warren::queue_group::stream_wire {

// Written in the lowest version that says it all.
inline constexpr std::uint8_t stream_version = 4, filter_version = 5;

// Flags for a consumer's optional fields. The last two occur only from feature level 3.
inline constexpr std::uint8_t reading_flag = 1, filter_flag = 2, link_credit_flag = 4,
                              fencing_epoch_flag = 8;

// Flags of a stream claim. The second occurs only from feature level 4.
inline constexpr std::uint8_t begun_flag = 1, pulls_flag = 2;

// What a delivery is, in one octet.
inline constexpr std::uint8_t redelivered_flag = 1, parts_flag = 2, offset_flag = 4,
                              dead_letter_flag = 8, bcc_flag = 16, native_flag = 32,
                              number_flag = 64;

class Writer : public ByteWriter {
 public:
  explicit Writer(std::size_t kind = 0) {
    u8(version_);
    u8(static_cast<std::uint8_t>(kind));
  }
  template <typename Tag, typename Integer>
  void id(Strong<Tag, Integer> v) {
    varint(v.value);
  }
  void held(const queue::Held& h) {
    id(h.message.entry);
    id(h.message.slot);
    id(h.checkout.term);
    varint(h.checkout.counter);
  }
  template <typename Items, typename Write>
  void list(const Items& items, Write&& write) {
    varint(items.size());
    for (const auto& item : items)
      write(item);
  }
  void helds(const std::vector<queue::Held>& items) {
    list(items, [this](const queue::Held& h) { held(h); });
  }
  template <typename Id>
  void ids(const std::vector<Id>& items) {
    list(items, [this](Id v) { id(v); });
  }
  void error(const std::optional<Error>& e) {
    boolean(e.has_value());
    if (!e) return;
    varint(static_cast<std::uint16_t>(e->code));
    string(e->text);
  }
  void consumer(const queue::Consumer& c) {
    id(c.number);
    id(c.queue);
    string(c.tag);
    varint(c.channel);
    varint(c.prefetch);
    boolean(c.no_ack);
    boolean(c.exclusive);
    zigzag(c.priority);
    const bool is_limited = c.delivery_limit != queue::Consumer::unlimited;
    u8(static_cast<std::uint8_t>(
        (c.reading ? reading_flag : 0) | (c.filter.empty() ? 0 : filter_flag) |
        (is_limited ? link_credit_flag : 0) | (c.fencing_epoch ? fencing_epoch_flag : 0)));
    if (c.reading) reading(*c.reading);
    if (!c.filter.empty()) filter(c.filter);
    if (is_limited) varint(c.delivery_limit), varint(c.delivered);
    if (c.fencing_epoch) id(c.fencing_epoch);
    seniority(c.seniority);
  }
  void filter(std::string_view text) {
    string(text);
    version_ = filter_version;
  }
  void seniority(queue::Seniority s) { id(s.term), varint(s.counter); }
  void reading(const queue::StreamReading& r) {
    u8(static_cast<std::uint8_t>(r.from));
    varint(r.at);
    u8(r.is_automatic ? 2 : static_cast<std::uint8_t>(r.tracked));
    varint(r.filters.size());
    for (const std::string& filter : r.filters)
      string(filter);
    boolean(r.match_unfiltered);
  }
  void stream_claim(const queue::StreamClaim& c) {
    id(c.next);
    varint(c.unacknowledged);
    varint(c.acknowledged);
    id(c.read_through);
    u8(static_cast<std::uint8_t>((c.begun ? begun_flag : 0) | (c.pulls ? pulls_flag : 0)));
  }
  void part(const queue::BodyPart& p) { id(p.at.entry), id(p.at.slot), varint(p.size); }
  void delivery(const queue::Delivery& d) {
    id(d.consumer);
    id(d.queue);
    held(d.held);
    id(d.entry_term);
    const bool has_only_number = !d.offset && d.number != 0;
    u8(static_cast<std::uint8_t>(
        (d.redelivered ? redelivered_flag : 0) | (d.parts.empty() ? 0 : parts_flag) |
        (d.offset ? offset_flag : 0) | (d.content.dead_letter ? dead_letter_flag : 0) |
        (d.content.has_bcc ? bcc_flag : 0) | (d.content.native.empty() ? 0 : native_flag) |
        (has_only_number ? number_flag : 0)));
    varint(d.delivery_count), varint(d.acquired_count);
    if (d.offset) id(*d.offset), varint(d.number);
    if (has_only_number) varint(d.number);
    if (!d.parts.empty()) list(d.parts, [this](const auto& p) { part(p); });
    string(d.content.exchange);
    string(d.content.routing_key);
    string(d.content.properties);
    string(d.content.body);
    if (!d.content.native.empty()) string(d.content.native);
  }
  Bytes finish() {
    std::string octets = take();
    octets.front() = static_cast<char>(version_);
    return Bytes(std::move(octets));
  }

 private:
  std::uint8_t version_ = stream_version;
};

}  // namespace warren::queue_group::stream_wire
