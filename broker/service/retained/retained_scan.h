// RetainedScan: reads the retained messages that match some topic filters, a page at a time. It
// sees every publish that was confirmed or in flight when it began. A topic that changes during the
// scan may be omitted, so a subscriber binds first and gets that change live. Its owner may destroy
// it at any time; lives on its reactor. docs/internals/decisions/0029-retained-messages.md.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/catalog/definitions.h"
#include "broker/runtime/timer.h"
#include "broker/service/backend/groups.h"
#include "broker/service/callback_guard.h"
#include "broker/service/memory/memory_budget.h"

namespace warren::service {

struct RetainedPage {
  std::size_t filter = 0;                // the index of the filter that the messages match
  std::vector<queue::Content> messages;  // oldest first, with whole bodies; may be empty
  bool is_last = false;                  // of the last filter
};

class RetainedScan {
 public:
  struct Ports {
    runtime::Scheduler& reactor;
    Groups& groups;
    std::shared_ptr<MemoryBudget> memory;
  };

  // REQUIRES: at least one filter, and all are valid.
  RetainedScan(const Ports& ports, const catalog::QueueInfo& store,
               std::vector<std::string> filters);

  // Calls `done` later, unless the scan is destroyed first. The page is charged to the memory
  // budget until the next call. Error: 541, no progress for 30 s, which ends the scan.
  // REQUIRES: the previous call has returned a page that was not the last.
  void next(Done<RetainedPage> done);

 private:
  enum class Stage : std::uint8_t { awaiting_publishes, confirming_leader, reading };

  void advance();
  void retry();
  void await_publishes();
  void confirm_leader();
  bool reserve(std::size_t bytes);
  void read_page();
  void read_ahead();
  void take_first_page();
  void on_page(Result<queue::BrowsedPage> page);
  void fetch_part();
  void on_part(const Result<std::optional<Bytes>>& part);
  void hand_over();

  Groups& groups_;
  const GroupId group_;
  const QueueId store_;
  const std::vector<std::string> filters_;
  Stage stage_ = Stage::awaiting_publishes;
  struct Position {
    std::size_t filter = 0;
    Ordinal next{};
    std::optional<Ordinal> end{};  // from the scan's first page
    bool has_begun = false;        // with this filter
  } at_;
  std::deque<queue::Delivery> unread_;                  // the rest of the leader's last page
  std::vector<Bytes> parts_;                            // of the first of them
  std::deque<Result<queue::BrowsedPage>> first_pages_;  // of the next filters
  std::size_t unanswered_ = 0;                          // of those
  Done<RetainedPage> done_;
  Charge memory_, first_pages_memory_;
  runtime::Timer pause_, time_limit_;
  CallbackGuard callbacks_;
};

}  // namespace warren::service
