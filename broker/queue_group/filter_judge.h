// FilterJudge: decides which messages of a queue one consumer's filter matches, by contents that
// are recent or have to be read. The dispatcher owns it, for as long as the consumer is there;
// pure.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/queue/dispatcher.h"
#include "broker/queue_group/contents.h"
#include "broker/selector/expression.h"

namespace warren::queue_group {

class FilterJudge final : public queue::Selector {
 public:
  // `reads`: so many entries may be read at a time, for all consumers together.
  FilterJudge(Contents& contents, std::size_t reads, const queue::Consumer& consumer);

  queue::Choice choose(MessageId message) override;
  std::size_t weight() const override { return filter_ ? filter_->weight() : 1; }
  void expect(MessageId message) override;
  void pause() override { reading_.clear(); }

 private:
  std::shared_ptr<const Wanted> read(EntryIndex entry, std::size_t most);

  Contents& contents_;
  const std::size_t reads_;
  // None: a newer node's, which this one does not understand. It matches nothing.
  std::optional<selector::Expression> filter_;
  // Until the consumer has come so far: the cache may be too small to keep them.
  std::map<EntryIndex, std::shared_ptr<const Wanted>> reading_;
};

}  // namespace warren::queue_group
