#include "broker/service/access/quota.h"

#include <fmt/format.h>

#include "broker/base/check.h"

namespace warren::service {

using catalog::LimitOf;
using metrics::Used;

Quota::~Quota() {
  keep_channels(0);
  if (!opened_) return;
  usage_->give_back(Used::connections_of_vhost, vhost_);
  usage_->give_back(Used::connections_of_user, user_);
}

Result<void> Quota::open(const catalog::Snapshot& catalog, const std::string& user,
                         const std::string& vhost) {
  CHECK(!opened_);
  requested_ = true;
  if (auto room = memory_.check_growth("connections"); !room) return room;
  const auto of_vhost = catalog.limit(LimitOf::vhost, vhost, "max-connections");
  if (!usage_->take(Used::connections_of_vhost, vhost, of_vhost))
    return fail(ReplyCode::not_allowed,
                fmt::format("access to vhost '{}' refused for user '{}': connection limit ({}) is "
                            "reached",
                            vhost, user, *of_vhost));
  const auto of_user = catalog.limit(LimitOf::user, user, "max-connections");
  if (!usage_->take(Used::connections_of_user, user, of_user)) {
    usage_->give_back(Used::connections_of_vhost, vhost);
    return fail(
        ReplyCode::not_allowed,
        fmt::format("connection refused for user '{}': user connection limit ({}) is reached", user,
                    *of_user));
  }
  user_ = user;
  vhost_ = vhost;
  opened_ = true;
  return {};
}

Result<void> Quota::open_channel(const catalog::Snapshot& catalog) {
  if (auto room = memory_.check_growth("channels"); !room) return room;
  const auto limit = catalog.limit(LimitOf::user, user_, "max-channels");
  if (!usage_->take(Used::channels_of_user, user_, limit))
    return fail(ReplyCode::not_allowed,
                fmt::format("number of channels opened for user '{}' has reached the maximum "
                            "allowed user limit of ({})",
                            user_, *limit));
  ++channels_;
  return {};
}

void Quota::keep_channels(std::size_t count) {
  if (count >= channels_) return;
  usage_->give_back(Used::channels_of_user, user_, channels_ - count);
  channels_ = count;
}

}  // namespace warren::service
