// FilterMatcher: evaluates one consumer's filter on the messages of a queue, using cached contents
// or reading them from disk. Owned by the dispatcher for the lifetime of the consumer; pure.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/queue/dispatch/dispatcher.h"
#include "broker/queue_group/leader/contents.h"
#include "broker/selector/expression.h"

namespace warren::queue_group {

class FilterMatcher final : public queue::Selector {
 public:
  FilterMatcher(Contents& contents, const LedGroup& group, const queue::Consumer& consumer);

  queue::Choice choose(MessageId message) override;
  std::size_t weight() const override { return filter_ ? filter_->weight() : 1; }
  void expect(MessageId message) override;
  void pause() override { reading_.clear(); }

 private:
  std::shared_ptr<const Wanted> read(EntryIndex entry, std::size_t most);

  Contents& contents_;
  const LedGroup& group_;
  // Empty if the filter comes from a newer version and cannot be parsed. It then matches nothing.
  std::optional<selector::Expression> filter_;
  // Entries are kept until the consumer reaches them, because the cache may be too small.
  std::map<EntryIndex, std::shared_ptr<const Wanted>> reading_;
};

}  // namespace warren::queue_group
