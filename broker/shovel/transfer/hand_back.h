// Ends an unfinished transfer that has a Rescue. It reads what the source has already sent, so that
// no message is requeued unseen, and acknowledges those that are confirmed or saved. One thread.
#pragma once

#include "broker/shovel/transfer/source_flow.h"

namespace warren::shovel {

struct UnfinishedTransfer {
  const TransferRequest& request;
  SourceFlow& source;
  Window& window;
  AsyncEvent& event;
  bool is_first_taken = false;  // TransferRequest::takes has seen the first message in the inbox
};

asio::awaitable<void> hand_back(UnfinishedTransfer transfer);

}  // namespace warren::shovel
