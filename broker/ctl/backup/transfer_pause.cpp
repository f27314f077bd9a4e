#include "broker/ctl/backup/transfer_pause.h"

namespace warren::ctl::backup {

namespace {

constexpr std::chrono::seconds renewal_interval{2}, renewal_timeout{5};

}  // namespace

TransferPause::TransferPause(const Options& options)
    : options_(options), path_("/api/warren/backup/pause/" + std::to_string(random_number())) {}

TransferPause::~TransferPause() {
  if (!renewer_.joinable()) return;
  stop_.set_value();
  renewer_.join();
  (void)ask(options_.target, {"DELETE", path_, ""}, renewal_timeout);
}

Checked<> TransferPause::begin() {
  if (auto reply = call_node(options_, {"POST", path_, ""}); !reply)
    return std::unexpected(reply.error());
  renewer_ = std::thread([this, stopped = stop_.get_future()] {
    while (stopped.wait_for(renewal_interval) == std::future_status::timeout)
      (void)ask(options_.target, {"PUT", path_, ""}, renewal_timeout);
  });
  return {};
}

Checked<bool> TransferPause::has_lasted() const {
  const auto reply = call_node(options_, {"PUT", path_, ""});
  if (!reply && reply.error().code != code_not_found) return std::unexpected(reply.error());
  return reply.has_value();
}

}  // namespace warren::ctl::backup
