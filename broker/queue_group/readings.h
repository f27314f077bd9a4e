// Readings: answers the requests that read without a consumer: a page of a queue, and a part of a
// large body. Nothing is held or counted, so a request that comes again reads again. A part of
// QueueLeader; pure.
#pragma once

#include <memory>
#include <vector>

#include "broker/queue/dispatcher.h"
#include "broker/queue_group/contents.h"
#include "broker/queue_group/streams.h"

namespace warren::queue_group {

class Readings {
 public:
  Readings(const Led& group, Streams& streams, const queue::Dispatcher& dispatcher,
           Contents& contents)
      : group_(group), streams_(streams), dispatcher_(dispatcher), contents_(contents) {}

  void read_page(const Asker& asker, const queue::QueueRecord& record, Ordinal from);
  void read_part(const Asker& asker, MessageId part);
  void forget(SessionId session);

  // Those whose contents have come.
  void answer_pages();
  // Takes their octets from `left`. True: that was too little.
  bool answer_parts(CameFrom from, std::size_t& left);

 private:
  struct Page {
    Asker asker;
    BrowseReply said;  // without contents
    std::vector<std::shared_ptr<const Wanted>> wanted;
  };
  struct Part {
    Asker asker;
    Slot slot;
    std::shared_ptr<const Wanted> wanted;
    CameFrom from;
    std::size_t paid = 0;  // octets that turns have given for it
  };

  queue::Delivery describe(const queue::QueueRecord& record, const queue::Message& message) const;

  const Led& group_;
  Streams& streams_;
  const queue::Dispatcher& dispatcher_;
  Contents& contents_;
  std::vector<Page> pages_;
  std::vector<Part> parts_;
};

}  // namespace warren::queue_group
