// Login: who a client is and in which vhost it works. It decides what the client may touch. Owned
// by the client; its reactor. Refusals are in RabbitMQ's words.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include "broker/service/authenticator.h"
#include "broker/service/broker.h"
#include "broker/service/permissions.h"
#include "broker/service/quota.h"

namespace warren::service {

// Where a client comes from.
struct Address {
  std::string_view host;
  bool loopback = false;
};

bool may_come_from(const Settings& settings, std::string_view user, bool loopback);

class Login {
 public:
  // `key`: the client's, which owns its exclusive queues.
  Login(const Broker& broker, std::uint64_t key)
      : broker_(broker), key_(key), quota_(broker.usage()) {}

  // Error: 403, its text for the log only.
  Result<void> log_in(const Credentials& credentials, Address from);
  // After log_in(). Errors: 530, no such vhost, no right in it, or a limit is reached.
  Result<void> enter(const std::string& vhost);
  // Both for an operator whose password the protocol has checked. No limit counts: an operator must
  // come in where there is no room for clients. The empty name is the node itself, which may do
  // everything. Errors: 403, 530.
  Result<void> enter_vouched(std::string_view user, const std::string& vhost);
  // Errors: 530.
  Result<void> renew(const std::string& secret, Address from);
  // 320, once the vhost or the user is deleted.
  std::optional<Error> lapse() const;

  bool has_entered() const { return entered_; }
  // By enter(). An operator's request is no connection, and is counted as none.
  bool is_connection() const { return quota_.is_open(); }
  const User& user() const { return user_; }
  const std::string& vhost() const { return vhost_; }
  Permissions& permissions() { return permissions_; }
  Quota& quota() { return quota_; }

  // Error: 403.
  Result<void> may(Access access, Resource resource, std::string_view name) {
    return permissions_.check(broker_.catalog(), access, resource, name);
  }
  // Lives as long as the catalog. Errors: 404; 405, it is another client's.
  Result<const catalog::QueueInfo*> find_queue(std::string_view name) const;
  // The same by a name as the program gave it, and after 403 for the right.
  Result<const catalog::QueueInfo*> use_queue(Access access, std::string_view given);

 private:
  Result<User> authenticate(const Credentials& credentials, Address from) const;
  Result<void> check_vhost(const std::string& vhost) const;
  void settle_in(const std::string& vhost);

  const Broker& broker_;
  const std::uint64_t key_;
  User user_;
  std::string vhost_;
  bool entered_ = false;
  Permissions permissions_;
  Quota quota_;
};

}  // namespace warren::service
