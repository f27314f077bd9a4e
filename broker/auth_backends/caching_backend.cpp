#include "broker/auth_backends/caching_backend.h"

#include <fmt/format.h>

#include <mutex>
#include <optional>
#include <utility>

#include "broker/auth_backends/lru_map.h"
#include "broker/auth_backends/refusal.h"
#include "broker/runtime/system_clock.h"

namespace warren::auth_backends {

namespace {

// Each table takes a few megabytes when it is full.
constexpr std::size_t max_cached_logins = 4096;
constexpr std::size_t max_cached_decisions = 32768;

// An Answer converts to false if it is a refusal.
template <typename Answer>
class AnswerCache {
 public:
  AnswerCache(const config::AuthCacheSettings& settings, std::size_t capacity)
      : settings_(settings), entries_(capacity) {}

  std::optional<Answer> find(const Fingerprint& key) {
    const std::lock_guard lock(mutex_);
    const Entry* entry = entries_.find(key);
    if (entry == nullptr || runtime::boot_now() - entry->asked_at >= settings_.ttl)
      return std::nullopt;
    return entry->answer;
  }

  void put(const Fingerprint& key, const Answer& answer, BootTime asked_at) {
    const std::lock_guard lock(mutex_);
    if ((answer || settings_.cache_refusals) && asked_at > cleared_at_)
      entries_.find_or_add(key) = {answer, asked_at};
  }

  void clear() {
    const std::lock_guard lock(mutex_);
    entries_.clear();
    cleared_at_ = runtime::boot_now();
  }

 private:
  struct Entry {
    Answer answer{};
    BootTime asked_at{};
  };

  const config::AuthCacheSettings settings_;
  std::mutex mutex_;
  LruMap<Entry> entries_;
  BootTime cleared_at_{};
};

class CachingAuthorizer final : public auth::Authorizer {
 public:
  CachingAuthorizer(const auth::Identity& user, const Fingerprint& login,
                    std::shared_ptr<AnswerCache<bool>> cache)
      : authorizer_(user.authorizer),
        login_(fingerprint_of(
            {fmt::format("{:02x}{}", fmt::join(login, ""), fmt::join(user.tags, " "))})),
        cache_(std::move(cache)) {}

  // The cache has a lock, so it is not read here.
  std::optional<bool> check_now(const auth::AccessRequest& request) override {
    return authorizer_->check_now(request);
  }

  void check(const auth::AccessRequest& request,
             std::function<void(auth::Decision)> done) override {
    const Fingerprint key = fingerprint_of_request(login_, request);
    if (const std::optional<bool> allowed = cache_->find(key))
      return done(auth::decision_of(*allowed));
    authorizer_->check(request, [cache = cache_, key, asked_at = runtime::boot_now(),
                                 done = std::move(done)](auth::Decision decision) {
      if (decision != auth::Decision::unavailable)
        cache->put(key, decision == auth::Decision::allowed, asked_at);
      done(decision);
    });
  }

 private:
  const std::shared_ptr<auth::Authorizer> authorizer_;
  const Fingerprint login_;
  const std::shared_ptr<AnswerCache<bool>> cache_;
};

class CachingBackend final : public auth::Backend {
 public:
  CachingBackend(std::shared_ptr<auth::Backend> backend, const config::AuthCacheSettings& settings)
      : backend_(std::move(backend)),
        logins_(settings, max_cached_logins),
        decisions_(std::make_shared<AnswerCache<bool>>(settings, max_cached_decisions)) {}

  void authenticate(const auth::Credentials& credentials, const net::ConnectionInfo& connection,
                    auth::LoginCallback done) override {
    const Fingerprint key = fingerprint_of_login(credentials, connection);
    if (auto cached = logins_.find(key)) return done(*std::move(cached));
    auto store = [this, key, asked_at = runtime::boot_now(),
                  done = std::move(done)](Result<auth::Identity> user) {
      if (user) user->authorizer = std::make_shared<CachingAuthorizer>(*user, key, decisions_);
      if (!is_outage(user)) logins_.put(key, user, asked_at);
      done(std::move(user));
    };
    backend_->authenticate(credentials, connection, std::move(store));
  }

  bool is_hanging() const override { return backend_->is_hanging(); }

  void stop() override { backend_->stop(); }

  void clear_cache() override {
    logins_.clear();
    decisions_->clear();
  }

 private:
  const std::shared_ptr<auth::Backend> backend_;
  AnswerCache<Result<auth::Identity>> logins_;
  const std::shared_ptr<AnswerCache<bool>> decisions_;
};

}  // namespace

std::shared_ptr<auth::Backend> make_caching_backend(std::shared_ptr<auth::Backend> backend,
                                                    const config::AuthCacheSettings& settings) {
  return std::make_shared<CachingBackend>(std::move(backend), settings);
}

}  // namespace warren::auth_backends
