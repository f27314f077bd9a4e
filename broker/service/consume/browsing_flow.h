// BrowsingFlow: the CreditFlow of a consumer that gets copies of a queue's ready messages. It reads
// the queue page by page and only moves forward. The leader keeps no state for it, so it affects
// neither exclusive use, nor the single active consumer, nor auto-delete. At the end of the queue
// it checks for new messages on every tick.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/queue_group/stream_filter.h"
#include "broker/service/consume/credit_flow.h"

namespace warren::service {

class BrowsingFlow final : public CreditFlow {
 public:
  // `filter` is as in queue::Consumer. `on_queue_gone` may destroy the flow.
  BrowsingFlow(const Context& context, std::string filter, std::function<void()> on_queue_gone);

  void on_tick() override;

 private:
  void supply() override;
  void ask_status() override;
  void on_page(std::uint64_t drain, Result<queue::BrowsedPage> page);
  void rewind();

  const queue::Consumer reader_;
  const std::function<void()> on_queue_gone_;
  queue_group::ReaderFilters filters_;
  Ordinal next_;
  // After the last page or an error: drains() at that read. A tick or a new drain ends the pause.
  std::optional<std::uint64_t> paused_at_;
  Charge fetch_memory_;  // not 0 while a page is being read
};

}  // namespace warren::service
