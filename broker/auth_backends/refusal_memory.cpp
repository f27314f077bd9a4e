#include "broker/auth_backends/refusal_memory.h"

#include <mutex>
#include <optional>
#include <utility>
#include <variant>

#include "broker/auth_backends/lru_map.h"
#include "broker/auth_backends/refusal.h"

namespace warren::auth_backends {

namespace {

constexpr std::size_t max_remembered_refusals = 16384;  // about 2 MB

class RefusalSet {
 public:
  void record(const Fingerprint& key, bool is_refused) {
    const std::lock_guard lock(mutex_);
    if (is_refused)
      refused_.find_or_add(key);
    else
      refused_.erase(key);
  }

  bool contains(const Fingerprint& key) {
    const std::lock_guard lock(mutex_);
    return refused_.find(key) != nullptr;
  }

 private:
  std::mutex mutex_;
  LruMap<std::monostate> refused_{max_remembered_refusals};
};

// They are separate, because anybody can cause refused logins.
struct Refusals {
  RefusalSet logins, permissions;
};

class RememberingAuthorizer final : public auth::Authorizer {
 public:
  struct Keys {
    Fingerprint login, user;
  };

  RememberingAuthorizer(std::shared_ptr<auth::Authorizer> authorizer,
                        std::shared_ptr<Refusals> refusals, const Keys& keys)
      : authorizer_(std::move(authorizer)), refusals_(std::move(refusals)), keys_(keys) {}

  std::optional<bool> check_now(const auth::AccessRequest& request) override {
    return authorizer_->check_now(request);
  }

  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    using enum auth::Decision;
    authorizer_->check(request, [refusals = refusals_, login = keys_.login,
                                 permission = fingerprint_of_request(keys_.user, request),
                                 done = std::move(done)](auth::Decision decision) {
      if (decision == allowed) refusals->logins.record(login, false);
      if (decision != unavailable)
        refusals->permissions.record(permission, decision == refused);
      else if (refusals->permissions.contains(permission) || refusals->logins.contains(login))
        decision = refused;
      done(decision);
    });
  }

 private:
  const std::shared_ptr<auth::Authorizer> authorizer_;
  const std::shared_ptr<Refusals> refusals_;
  const Keys keys_;
};

class RefusalMemory final : public auth::Backend {
 public:
  explicit RefusalMemory(std::shared_ptr<auth::Backend> backend) : backend_(std::move(backend)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    auto answered = [refusals = refusals_, login = fingerprint_of_login(credentials, connection),
                     client_id = credentials.client_id,
                     done = std::move(done)](Result<auth::Identity> user) {
      if (!is_outage(user)) refusals->logins.record(login, !user);
      if (!user) return done(std::move(user));
      std::vector<std::string_view> parts{user->name, client_id};
      parts.insert(parts.end(), user->tags.begin(), user->tags.end());
      user->authorizer = std::make_shared<RememberingAuthorizer>(
          user->authorizer, refusals, RememberingAuthorizer::Keys{login, fingerprint_of(parts)});
      done(std::move(user));
    };
    backend_->authenticate(credentials, connection, std::move(answered));
  }

  bool is_hanging() const override { return backend_->is_hanging(); }
  void stop() override { backend_->stop(); }

 private:
  const std::shared_ptr<auth::Backend> backend_;
  const std::shared_ptr<Refusals> refusals_ = std::make_shared<Refusals>();
};

}  // namespace

std::shared_ptr<auth::Backend> make_refusal_memory(std::shared_ptr<auth::Backend> backend) {
  return std::make_shared<RefusalMemory>(std::move(backend));
}

}  // namespace warren::auth_backends
