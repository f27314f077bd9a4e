// PendingReceipts: the receipts that have not been sent, in the order of their frames. All ids
// share one buffer, so a message costs no allocation. Owned by Receipts; pure: its reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/check.h"
#include "broker/base/fifo.h"
#include "broker/service/message.h"

namespace warren::stomp {

class PendingReceipts {
 public:
  service::PublishTag push(std::string_view id) {
    entries_.push_back({static_cast<std::uint32_t>(id.size()), std::nullopt});
    ids_ += id;
    return first_tag_ + entries_.size() - 1;
  }
  void resolve(service::PublishTag tag, service::PublishResult result) {
    CHECK(tag - first_tag_ < entries_.size(), "publish {} has no receipt", tag);
    entries_[tag - first_tag_].result = result;
  }

  // Returns nothing if there is no receipt, or the first one is not resolved.
  std::optional<service::PublishResult> first_result() const {
    return empty() ? std::nullopt : entries_.front().result;
  }
  // Both REQUIRE: !empty().
  std::string_view first_id() const {
    return std::string_view(ids_).substr(first_id_at_, entries_.front().id_bytes);
  }
  void pop() {
    first_id_at_ += entries_.front().id_bytes;
    entries_.pop_front();
    ++first_tag_;
    if (first_id_at_ > ids_.size() / 2) ids_.erase(0, std::exchange(first_id_at_, 0));
  }

  bool empty() const { return entries_.empty(); }
  std::size_t bytes() const { return entries_.size() * sizeof(Entry) + ids_.size(); }
  void shrink() {
    entries_.shrink_to_fit();
    ids_.shrink_to_fit();
  }

 private:
  struct Entry {
    std::uint32_t id_bytes;
    std::optional<service::PublishResult> result;
  };

  Fifo<Entry> entries_;
  service::PublishTag first_tag_ = 1;
  std::string ids_;  // concatenated, from first_id_at_ on
  std::size_t first_id_at_ = 0;
};

}  // namespace warren::stomp
