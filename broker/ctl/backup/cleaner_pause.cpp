#include "broker/ctl/backup/cleaner_pause.h"

namespace warren::ctl::backup {

namespace {

constexpr std::chrono::seconds cleaner_renewal_interval{2}, cleaner_renewal_timeout{5};
constexpr char cleaner_pause_path[] = "/api/warren/backup/cleaner";

}  // namespace

CleanerPause::~CleanerPause() {
  stop_.set_value();
  if (renewer_.joinable()) renewer_.join();
}

Checked<> CleanerPause::begin() {
  if (auto reply = call_node(options_, {"PUT", cleaner_pause_path, ""}); !reply)
    return std::unexpected(reply.error());
  renewer_ = std::thread([this, stopped = stop_.get_future()] {
    while (stopped.wait_for(cleaner_renewal_interval) == std::future_status::timeout)
      (void)ask(options_.target, {"PUT", cleaner_pause_path, ""}, cleaner_renewal_timeout);
  });
  return {};
}

}  // namespace warren::ctl::backup
