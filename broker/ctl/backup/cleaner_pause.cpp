#include "broker/ctl/backup/cleaner_pause.h"

namespace warren::ctl::backup {

namespace {

constexpr std::chrono::seconds cleaner_renewal_interval{2}, cleaner_renewal_timeout{5};

}  // namespace

CleanerPause::~CleanerPause() {
  stop_.set_value();
  if (renewer_.joinable()) renewer_.join();
}

Checked<> CleanerPause::begin(Scope scope) {
  const char* path = scope == Scope::all ? "/api/warren/backup/cleaner"
                                         : "/api/warren/backup/cleaner?only_regrouping=true";
  if (auto reply = call_node(options_, {"PUT", path, ""}); !reply)
    return std::unexpected(reply.error());
  renewer_ = std::thread([this, path, stopped = stop_.get_future()] {
    while (stopped.wait_for(cleaner_renewal_interval) == std::future_status::timeout)
      (void)ask(options_.target, {"PUT", path, ""}, cleaner_renewal_timeout);
  });
  return {};
}

}  // namespace warren::ctl::backup
