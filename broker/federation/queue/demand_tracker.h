// DemandTracker: keeps asking the leader of a federated queue whether its link should consume. It
// follows the queue to another group. A queue link owns one. One thread.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>

#include "broker/federation/link.h"

namespace warren::federation {

class DemandTracker : public std::enable_shared_from_this<DemandTracker> {
 public:
  // `on_change` is called when wants_messages() or problem() has changed.
  DemandTracker(const LinkSpec& spec, const LinkContext& context, std::function<void()> on_change);

  // It asks until it is destroyed. REQUIRES: a shared_ptr owns it.
  void start() { ask(); }
  bool wants_messages() const { return question_.is_consuming; }
  // Why the demand is not known. The link does not consume then.
  const std::string& problem() const { return problem_; }

 private:
  using Time = boost::asio::steady_timer::time_point;

  void ask();
  void on_answer(const Result<bool>& answer);

  const std::function<std::shared_ptr<const catalog::Snapshot>()> catalog_;
  const std::function<void(GroupId, queue::DemandQuestion, Done<bool>)> await_demand_;
  const std::function<void()> on_change_;
  queue::DemandQuestion question_;
  boost::asio::steady_timer timer_;
  Time asked_at_;
  bool has_failed_ = false;  // the last question
  std::string problem_;
};

}  // namespace warren::federation
