#include "broker/ctl/backup/transfer_pause.h"

namespace warren::ctl::backup {

namespace {

constexpr std::chrono::seconds renewal_interval{2}, renewal_timeout{5};

}  // namespace

TransferPause::TransferPause(const Options& options, Scope scope)
    : options_(options),
      path_((scope == Scope::trims ? "/api/warren/backup/trims/" : "/api/warren/backup/pause/") +
            std::to_string(random_number())) {}

TransferPause::~TransferPause() {
  stop_.set_value();
  if (renewer_.joinable()) renewer_.join();
  if (exists_) (void)ask(options_.target, {"DELETE", path_, ""}, renewal_timeout);
}

Checked<> TransferPause::stop_new_transfers() {
  if (auto reply = call_node(options_, {"POST", path_ + "?finishing=true", ""}); !reply)
    return std::unexpected(reply.error());
  exists_ = true;
  return {};
}

Checked<> TransferPause::begin() {
  if (auto reply = call_node(options_, {"POST", path_, ""}); !reply)
    return std::unexpected(reply.error());
  exists_ = true;
  renewer_ = std::thread([this, stopped = stop_.get_future()] {
    while (stopped.wait_for(renewal_interval) == std::future_status::timeout)
      (void)ask(options_.target, {"PUT", path_, ""}, renewal_timeout);
  });
  return {};
}

bool TransferPause::is_cluster_available() {
  const Call call{exists_ ? "PUT" : "POST", path_ + "?finishing=true", ""};
  const auto reply = call_node_once(options_, call, renewal_timeout);
  exists_ |= reply.has_value();
  return reply || reply.error().code == code_not_found;
}

Checked<bool> TransferPause::has_lasted() const {
  const auto reply = call_node(options_, {"PUT", path_, ""});
  if (!reply && reply.error().code != code_not_found) return std::unexpected(reply.error());
  return reply.has_value();
}

}  // namespace warren::ctl::backup
