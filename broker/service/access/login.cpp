#include "broker/service/access/login.h"

#include <fmt/format.h>
#include <memory>
#include <utility>
#include "broker/auth/chain.h"
#include "broker/catalog/account_ids.h"
#include "broker/catalog/names.h"
#include "broker/runtime/log.h"
#include "broker/service/names.h"
#include "broker/service/stats/client_events.h"
#include "broker/service/stats/traffic.h"

namespace warren::service {

namespace {

// The cached grants of all clients may take a sixteenth of the memory watermark.
constexpr std::uint64_t watermark_per_grant_byte = 16;

std::unexpected<Error> no_access(std::string_view vhost, const auth::Identity& user) {
  return fail(ReplyCode::not_allowed,
              fmt::format("access to vhost '{}' refused for user '{}'", vhost, user.name));
}

}  // namespace

void Login::log_in(auth::Credentials credentials, net::ConnectionInfo connection, Done<void> done) {
  permissions_.set_client_id(credentials.client_id);
  auto decided = guard_.guard(
      [this, name = credentials.user, done = std::move(done)](Result<auth::Identity> user) {
        metrics::Logins& logins = context_.traffic().totals().of(protocol_).logins;
        ++(user ? logins.succeeded : logins.failed);
        if (const Client* client = context_.find(key_))
          tell_login(*client, user ? user->name : name, user);
        if (!user) return done(std::unexpected(user.error()));
        set_user(*std::move(user));
        done({});
      });
  context_.auth_chain().authenticate(
      std::move(credentials), std::move(connection),
      runtime::posting<Result<auth::Identity>>(context_.reactor(), std::move(decided)));
}

void Login::set_user(auth::Identity user) {
  user_ = std::move(user);
  seen_at_ = user_.verified_at.value_or(context_.catalog().index());
  if (!user_.authorizer) return;
  const Settings& settings = context_.settings();
  const GrantCache::Limits limits{settings.grant_lifetime, settings.grant_outage_grace,
                                  context_.memory()->watermark() / watermark_per_grant_byte};
  permissions_.delegate_to(
      std::make_unique<ExternalPermissions>(context_.reactor(), user_.authorizer, limits,
                                            context_.grant_bytes()),
      user_.verified_at.has_value());
}

// A user with an authorizer is in the catalog if its password is.
bool Login::is_deleted() const {
  const bool is_in_catalog = user_.authorizer ? user_.verified_at.has_value() : !user_.name.empty();
  return is_in_catalog && !catalog::is_same_user(context_.catalog(), user_.name, seen_at_);
}

Result<void> Login::check_vhost(const std::string& vhost) const {
  const catalog::Snapshot& catalog = context_.catalog();
  if (!catalog.vhost_exists(vhost))
    return fail(ReplyCode::not_allowed, fmt::format("vhost {} not found", vhost));
  if (is_deleted()) return no_access(vhost, user_);
  const bool allowed = user_.authorizer ? permissions_.external()->allows({vhost})
                                        : catalog.permission(user_.name, vhost) != nullptr;
  return allowed ? Result<void>() : no_access(vhost, user_);
}

void Login::set_vhost(const std::string& vhost) {
  vhost_ = vhost;
  seen_at_ = context_.catalog().index();
  entered_ = true;
  if (is_connection()) context_.traffic().count(metrics::Churn::connection_created);
  if (const Client* client = context_.find(key_)) tell_connection(*client, Lifecycle::created);
  permissions_.set(user_.name, vhost_, seen_at_);
}

void Login::enter(const std::string& vhost, const std::function<void(Result<void>)>& done) {
  std::optional<Result<void>> result = attempt([&] { return check_vhost(vhost); });
  if (!result) return when_decided(guard_.guard([this, vhost, done] { enter(vhost, done); }));
  if (*result) result = quota_.open(context_.catalog(), user_.name, vhost);
  if (*result) set_vhost(vhost);
  done(*result);
}

Result<void> Login::enter_as_operator(const auth::Identity& user, const std::string& vhost) {
  if (user.authorizer) {
    set_user(user);
    if (is_deleted())
      return fail(ReplyCode::access_refused, catalog::not_found_user(user.name).text);
  } else if (!user.name.empty()) {  // no user can have the empty name
    const catalog::UserInfo* known = context_.catalog().user(user.name);
    if (known == nullptr)
      return fail(ReplyCode::access_refused, catalog::not_found_user(user.name).text);
    set_user({known->name, known->tags});
    if (auto allowed = check_vhost(vhost); !allowed) return allowed;
  }
  set_vhost(vhost);
  return {};
}

void Login::renew(std::string secret, net::ConnectionInfo connection,
                  const std::function<void(Result<void>)>& done) {
  if (!user_.has_token) return done(reload_user());
  auto decided = guard_.guard([this, done](Result<auth::Identity> user) {
    const Result<void> replaced = replace_token(std::move(user));
    if (replaced) return check_vhost_again(done);
    runtime::log_warning("the new token of user '{}' is refused: {}", user_.name,
                         replaced.error().text);
    done(fail(ReplyCode::not_allowed, "New secret was refused by one of the backends"));
  });
  // Without a user name, no back end takes the token for a password.
  context_.auth_chain().authenticate(
      {"", std::move(secret)}, std::move(connection),
      runtime::posting<Result<auth::Identity>>(context_.reactor(), std::move(decided)));
}

Result<void> Login::replace_token(Result<auth::Identity> user) {
  if (!user) return std::unexpected(user.error());
  if (!user->has_token || user->name != user_.name ||
      (user->authorizer == nullptr) != (user_.authorizer == nullptr))
    return fail(ReplyCode::not_allowed,
                fmt::format("it belongs to another user, '{}'", user->name));
  user_ = *std::move(user);
  if (user_.authorizer) permissions_.external()->replace_authorizer(user_.authorizer);
  return {};
}

void Login::check_vhost_again(const std::function<void(Result<void>)>& done) {
  if (const auto result = attempt([this] { return check_vhost(vhost_); })) return done(*result);
  when_decided(guard_.guard([this, done] { check_vhost_again(done); }));
}

Result<void> Login::reload_user() {
  if (user_.expires_at_ms)
    return fail(ReplyCode::not_allowed, "these credentials cannot be renewed: connect again");
  if (user_.authorizer) return {};
  if (context_.catalog().permission(user_.name, vhost_) == nullptr) return no_access(vhost_, user_);
  if (const catalog::UserInfo* known = context_.catalog().user(user_.name))
    user_.tags = known->tags;
  permissions_.set(user_.name, vhost_, seen_at_);
  return {};
}

std::optional<Error> Login::check_validity(BootTime now) {
  if (!entered_) return std::nullopt;
  // The node itself enters unchecked, perhaps before this reactor's catalog has the vhost.
  const CatalogIndex vhost_seen_at = user_.name.empty() ? context_.catalog().index() : seen_at_;
  if (!catalog::is_same_vhost(context_.catalog(), vhost_, vhost_seen_at))
    return Error{ReplyCode::connection_forced, fmt::format("vhost '{}' is deleted", vhost_)};
  if (has_expired()) return Error{ReplyCode::connection_forced, "credential expired"};
  if (is_deleted())
    return Error{ReplyCode::connection_forced, fmt::format("user '{}' is deleted", user_.name)};
  if (!user_.authorizer) return std::nullopt;
  permissions_.external()->on_tick(now);
  if (is_connection() && vhost_access_ == VhostAccess::granted) watch_vhost_access();
  if (vhost_access_ != VhostAccess::revoked) return std::nullopt;
  return Error{ReplyCode::connection_forced, no_access(vhost_, user_).error().text};
}

void Login::watch_vhost_access() {
  const std::uint64_t version = permission_version();
  if (std::exchange(vhost_checked_, version) == version) return;
  vhost_access_ = VhostAccess::being_checked;
  check_vhost_again([this](const Result<void>& allowed) {
    vhost_access_ = is_revocation(allowed) ? VhostAccess::revoked : VhostAccess::granted;
  });
}

Result<void> Login::may_subscribe(std::string_view exchange, std::string_view routing_key) {
  if (auto allowed = may(Access::read, Resource::exchange, exchange); !allowed) return allowed;
  return permissions_.check_bind(context_.catalog(), exchange, routing_key);
}

Result<const catalog::QueueInfo*> Login::find_queue(std::string_view name) const {
  const catalog::QueueInfo* queue = context_.catalog().queue(vhost_, name);
  if (queue == nullptr) return std::unexpected(catalog::not_found_queue(name, vhost_));
  if (!queue->exclusive) return queue;
  const SessionId session = context_.session_id();
  if (queue->owned_by(session.node, session.incarnation, key_)) return queue;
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
