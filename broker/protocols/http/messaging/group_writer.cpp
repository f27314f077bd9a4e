#include "broker/protocols/http/messaging/group_writer.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>
#include <variant>

namespace warren::http {

namespace {

constexpr Milliseconds commit_timeout{15000};  // several elections

}  // namespace

GroupWriter::GroupWriter(std::shared_ptr<service::ReactorContext> service)
    : service_(std::move(service)),
      key_(service_->groups(), this),
      wakeup_(service_->io_reactor().io()) {}

void GroupWriter::add(GroupId group, queue::ClientCommand command) {
  std::visit([this](auto& one) { one.origin = {key_.value(), first_tag_ + outcomes_.size()}; },
             command);
  unsent_[group].push_back(std::move(command));
  outcomes_.push_back({queue::OutcomeCode::timed_out});
}

boost::asio::awaitable<std::vector<queue::OutcomeCode>> GroupWriter::commit() {
  const std::vector<queue::Outcome> outcomes = co_await commit_with_values();
  std::vector<queue::OutcomeCode> codes;
  codes.reserve(outcomes.size());
  for (const queue::Outcome& outcome : outcomes)
    codes.push_back(outcome.code);
  co_return codes;
}

boost::asio::awaitable<std::vector<queue::Outcome>> GroupWriter::commit_with_values() {
  auto batches = std::exchange(unsent_, {});
  undecided_ = outcomes_.size();
  if (undecided_ > 0 && !service_->is_stopped()) {
    for (auto& [group, commands] : batches)
      service_->groups().submit(group, std::move(commands));
    wakeup_.expires_after(commit_timeout);
    co_await wakeup_.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  first_tag_ += outcomes_.size();
  co_return std::exchange(outcomes_, {});
}

void GroupWriter::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const queue::CommandOutcome& decided : outcomes) {
    if (decided.origin.tag < first_tag_) continue;
    outcomes_.at(decided.origin.tag - first_tag_) = decided.outcome;
    if (--undecided_ == 0) wakeup_.cancel();
  }
}

}  // namespace warren::http
