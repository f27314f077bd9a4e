// Enrolment: decides whom this node asks for a new life, until one of them grants it. The other end
// is the Registrar. Owned by Member, on the catalog's lane.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "broker/cluster/member_config.h"
#include "broker/peers/questions.h"
#include "broker/runtime/timer.h"

namespace warren::cluster {

proto::RegisterRequest register_request(const MemberConfig& config, const Belonging& belonging);
std::vector<peers::PeerAddress> addresses_of(const proto::RegisterReply& reply);

// Follows the leader's address as far as it is told. `done` gets the last reply, on any thread.
using Enrolled = std::function<void(std::optional<proto::RegisterReply>)>;
void ask_to_enrol(peers::Wire& wire, const std::string& address,
                  const proto::RegisterRequest& request, Enrolled done, int hops = 3);

class Enrolment {
 public:
  // Gets each reply. False: ask on.
  using Heard = std::function<bool(const proto::RegisterReply&)>;

  // `addresses` is asked before each round.
  Enrolment(runtime::Scheduler& reactor, peers::Wire& wire, proto::RegisterRequest request,
            std::function<std::deque<std::string>()> addresses, Heard heard);

  void start();
  void hurry();  // a pause between two rounds ends now
  void stop();

 private:
  void ask_next();

  runtime::Scheduler& reactor_;
  peers::Wire& wire_;
  const proto::RegisterRequest request_;
  const std::function<std::deque<std::string>()> addresses_;
  const Heard heard_;
  std::deque<std::string> unasked_;
  runtime::Timer pause_;
  bool stopped_ = false;
};

}  // namespace warren::cluster
