// GroupWriter: submits commands to queue groups and awaits their outcomes. Unlike a ServiceClient
// it neither routes nor checks permissions, and it reports a missing queue, which a publisher's
// confirm hides. Owned by a request's coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "broker/service/backend/group_key.h"
#include "broker/service/backend/groups.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

class GroupWriter final : private service::GroupSink {
 public:
  explicit GroupWriter(std::shared_ptr<service::ReactorContext> service);

  queue::UploadId new_upload() { return queue::upload_of(key_.value(), ++uploads_); }
  // Fills in the command's origin.
  void add(GroupId group, queue::ClientCommand command);
  // Submits the added commands, and returns their outcomes in the same order. A command that has
  // timed out may still be committed.
  boost::asio::awaitable<std::vector<queue::OutcomeCode>> commit();
  // Likewise, with the value of each outcome.
  boost::asio::awaitable<std::vector<queue::Outcome>> commit_with_values();
  // Must be called last. The destructor cannot do this once the node stops, because it may then run
  // after the groups have been destroyed.
  void close() { key_.close(); }

 private:
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;

  const std::shared_ptr<service::ReactorContext> service_;
  service::GroupKey key_;
  boost::asio::steady_timer wakeup_;
  std::map<GroupId, std::vector<queue::ClientCommand>> unsent_;
  std::vector<queue::Outcome> outcomes_;
  std::uint64_t first_tag_ = 1;  // of outcomes_
  std::size_t undecided_ = 0;
  std::uint32_t uploads_ = 0;
};

}  // namespace warren::http
