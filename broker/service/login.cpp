#include "broker/service/login.h"

#include <fmt/format.h>
#include <algorithm>
#include <utility>
#include "broker/catalog/names.h"
#include "broker/service/client_events.h"
#include "broker/service/names.h"
#include "broker/service/traffic.h"

namespace warren::service {

namespace {

std::unexpected<Error> no_access(std::string_view vhost, const User& user) {
  return fail(ReplyCode::not_allowed,
              fmt::format("access to vhost '{}' refused for user '{}'", vhost, user.name));
}

}  // namespace

bool may_come_from(const Settings& settings, std::string_view user, bool loopback) {
  return loopback ||
         std::ranges::find(settings.loopback_users, user) == settings.loopback_users.end();
}

Result<User> Login::authenticate(const Credentials& credentials, Address from) const {
  Result<User> user =
      broker_.authenticator().authenticate(broker_.catalog(), credentials, from.host);
  if (user && !may_come_from(broker_.settings(), user->name, from.loopback))
    return fail(ReplyCode::access_refused, "user can only connect via localhost");
  return user;
}

Result<void> Login::log_in(const Credentials& credentials, Address from) {
  Result<User> user = authenticate(credentials, from);
  metrics::Logins& logins = broker_.traffic().totals().logins;
  ++(user ? logins.succeeded : logins.failed);
  if (const Client* client = broker_.find(key_)) tell_login(*client, credentials.user, user);
  if (!user) return std::unexpected(user.error());
  user_ = *std::move(user);
  return {};
}

Result<void> Login::check_vhost(const std::string& vhost) const {
  if (!broker_.catalog().vhost_exists(vhost))
    return fail(ReplyCode::not_allowed, fmt::format("vhost {} not found", vhost));
  if (broker_.catalog().permission(user_.name, vhost) == nullptr) return no_access(vhost, user_);
  return {};
}

void Login::settle_in(const std::string& vhost) {
  vhost_ = vhost;
  entered_ = true;
  if (is_connection()) broker_.traffic().count(metrics::Churn::connection_created);
  if (const Client* client = broker_.find(key_)) tell_connection(*client, Life::begins);
  permissions_.set(user_.name, vhost_);
}

Result<void> Login::enter(const std::string& vhost) {
  if (auto allowed = check_vhost(vhost); !allowed) return allowed;
  if (auto room = quota_.open(broker_.catalog(), user_.name, vhost); !room) return room;
  settle_in(vhost);
  return {};
}

Result<void> Login::enter_vouched(std::string_view user, const std::string& vhost) {
  if (user.empty()) {  // the node itself: no user can have that name
    settle_in(vhost);
    return {};
  }
  const catalog::UserInfo* known = broker_.catalog().user(user);
  if (known == nullptr) return fail(ReplyCode::access_refused, catalog::not_found_user(user).text);
  user_ = {known->name, known->tags};
  if (auto allowed = check_vhost(vhost); !allowed) return allowed;
  settle_in(vhost);
  return {};
}

Result<void> Login::renew(const std::string& secret, Address from) {
  Result<User> user = authenticate({user_.name, secret}, from);
  if (!user) return fail(ReplyCode::not_allowed, "New secret was refused by one of the backends");
  if (broker_.catalog().permission(user_.name, vhost_) == nullptr) return no_access(vhost_, user_);
  user_ = *std::move(user);
  permissions_.set(user_.name, vhost_);
  return {};
}

std::optional<Error> Login::lapse() const {
  if (!entered_) return std::nullopt;
  if (!broker_.catalog().vhost_exists(vhost_))
    return Error{ReplyCode::connection_forced, fmt::format("vhost '{}' is deleted", vhost_)};
  if (!user_.name.empty() && broker_.catalog().user(user_.name) == nullptr)
    return Error{ReplyCode::connection_forced, fmt::format("user '{}' is deleted", user_.name)};
  return std::nullopt;
}

Result<const catalog::QueueInfo*> Login::find_queue(std::string_view name) const {
  const catalog::QueueInfo* queue = broker_.catalog().queue(vhost_, name);
  if (queue == nullptr) return std::unexpected(catalog::not_found_queue(name, vhost_));
  if (!queue->exclusive) return queue;
  const SessionId life = broker_.life();
  if (queue->owned_by(life.node, life.incarnation, key_)) return queue;
  return std::unexpected(catalog::queue_locked(name, vhost_));
}

Result<const catalog::QueueInfo*> Login::use_queue(Access access, std::string_view given) {
  const Result<std::string> name = queue_name(given);
  if (!name) return std::unexpected(name.error());
  if (auto allowed = may(access, Resource::queue, *name); !allowed)
    return std::unexpected(allowed.error());
  return find_queue(*name);
}

}  // namespace warren::service
