// PageSlots: limits how many oversized pages a set of readers keeps. A page has at least one row,
// so a large row exceeds the size that its reader has asked for. Such a page needs a slot, and
// readers get slots in the order in which they asked. Readers of the same row share one. Lives on
// one reactor. docs/internals/decisions/0048-reading-from-any-replica.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <utility>

#include "broker/service/log/log.h"

namespace warren::service {

class PageSlots {
 public:
  class Claim;

  explicit PageSlots(std::size_t limit) : limit_(limit) {}
  PageSlots(const PageSlots&) = delete;
  PageSlots& operator=(const PageSlots&) = delete;

  void set_limit(std::size_t limit) {
    limit_ = limit;
    admit();
  }

 private:
  using RowKey = std::pair<QueueId, Ordinal>;

  bool has_room() const { return reserved_ + rows_.size() < limit_; }
  void admit();

  std::size_t limit_;
  std::size_t reserved_ = 0;
  std::map<RowKey, std::size_t> rows_;  // with the number of readers that keep each
  std::deque<Claim*> waiting_;
};

// One reader's use of the slots, which must outlive it.
class PageSlots::Claim {
 public:
  // `on_admitted` ends a wait. It must not use or destroy any claim.
  Claim(PageSlots& slots, QueueId stream, std::function<void()> on_admitted);
  // Admits no other reader. Call release() first, unless they are all being destroyed.
  ~Claim() { leave(); }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  // Call it before each read. A reader that expects an oversized page reserves a slot, or waits.
  bool may_read();
  // If false, the reader must drop the page, wait, and read it again.
  bool may_keep(const LogPage& page, std::size_t requested_bytes);
  // The page is no longer kept, or no longer wanted.
  void release();
  // Frees a reserved slot for others, because the read is slow. Its page may still be kept.
  void give_way();

  bool is_waiting() const { return state_ == State::waiting; }
  bool is_reserved() const { return state_ == State::reserved; }
  bool has_page() const { return state_ == State::keeping; }

 private:
  friend class PageSlots;
  enum class State : std::uint8_t { idle, waiting, reserved, overdue, keeping };

  void leave();
  void wait();

  PageSlots& slots_;
  const std::function<void()> on_admitted_;
  RowKey row_;
  State state_ = State::idle;
  bool expects_oversized_ = false;
};

}  // namespace warren::service
