// PendingPubacks: restores the order of QoS 1 publishes, whose results arrive in any order. Pure:
// any thread, one at a time. Source: MQTT 5.0 §4.6.
#pragma once

#include <cstddef>
#include <optional>

#include "broker/base/fifo.h"
#include "broker/protocols/mqtt/codec/packets.h"
#include "broker/service/message.h"

namespace warren::mqtt {

class PendingPubacks {
 public:
  service::PublishTag add(PacketId id) {
    entries_.push_back({id, std::nullopt});
    return first_tag_ + entries_.size() - 1;
  }
  void resolve(service::PublishTag tag, ReasonCode reason) {
    entries_.at(tag - first_tag_).reason = reason;
  }
  // Returns nothing until the oldest publish has a result.
  std::optional<Ack> take() {
    if (entries_.empty()) return std::nullopt;
    const Entry oldest = entries_.front();
    if (!oldest.reason) return std::nullopt;
    entries_.pop_front();
    ++first_tag_;
    return Ack{PacketType::puback, oldest.id, *oldest.reason};
  }
  std::size_t size() const { return entries_.size(); }
  void shrink() { entries_.shrink_to_fit(); }

 private:
  struct Entry {
    PacketId id = 0;
    std::optional<ReasonCode> reason;
  };

  Fifo<Entry> entries_;
  service::PublishTag first_tag_ = 1;
};

}  // namespace warren::mqtt
