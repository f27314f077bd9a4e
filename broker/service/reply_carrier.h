// ReplyCarrier: takes direct replies to the reactors whose keys they name, on this node or another.
// Owned by Backend; any thread.
#pragma once

#include <memory>
#include <vector>

#include "broker/service/reactor_outlet.h"

namespace warren::service {

class ReplyCarrier {
 public:
  ReplyCarrier(peers::Wire& wire, const cluster::Standing& standing,
               const std::vector<std::unique_ptr<ReactorOutlet>>& outlets)
      : wire_(wire), standing_(standing), outlets_(outlets) {}

  void start();  // other nodes' replies are taken from now on
  void carry(NodeId node, std::vector<peers::DirectReply> replies, peers::RepliesTaken taken);

 private:
  void take(std::vector<peers::DirectReply> replies, peers::RepliesTaken taken);

  peers::Wire& wire_;
  const cluster::Standing& standing_;
  const std::vector<std::unique_ptr<ReactorOutlet>>& outlets_;
};

}  // namespace warren::service
