// Scanner: answers the requests for a page of a scan (queue/admin/message_scan.h). It reads for one
// page at a time, however many scans run, and keeps nothing between pages. A part of QueueLeader;
// pure.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <memory>
#include <vector>

#include "broker/queue/admin/message_admin.h"
#include "broker/queue_group/leader/contents.h"
#include "broker/queue_group/leader/session_streams.h"

namespace warren::queue_group {

class Scanner {
 public:
  Scanner(const LedGroup& group, SessionStreams& streams, const queue::MessageAdmin& admin,
          Contents& contents)
      : group_(group), streams_(streams), admin_(admin), contents_(contents) {}

  void read_page(const Requester& requester, const queue::QueueRecord& record,
                 const ScanRequest& request);
  void forget(SessionId session);
  // Copies the contents that have arrived, and asks for more or replies.
  void turn();

 private:
  struct Page {
    Requester requester;
    QueueId queue;
    std::vector<queue::ScanListing::Item> items;
    ScanReply reply;
    std::size_t asked = 0, copied = 0;                  // positions in `items`
    std::deque<std::shared_ptr<const Wanted>> entries;  // of the items between the two
    std::size_t entry_bytes = 0, copied_bytes = 0;
  };

  // Returns true once the page is complete.
  bool advance(Page& page);
  void ask_ahead(Page& page);
  bool is_full(const Page& page) const;
  void copy(Page& page, const queue::ScanListing::Item& item, const Wanted& entry) const;

  const LedGroup& group_;
  SessionStreams& streams_;
  const queue::MessageAdmin& admin_;
  Contents& contents_;
  std::list<Page> pages_;
};

}  // namespace warren::queue_group
