// Authorizer: decides what one logged-in user may access, for users whose permissions are not in
// the catalog. A back end creates it with the user's Identity. It may be shared between clients, so
// it is called from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace warren::auth {

enum class Access : std::uint8_t { configure, write, read };
// An Authorizer is never asked about the last two: see permission_name.h.
enum class Resource : std::uint8_t { vhost, exchange, queue, topic, kafka_group, transactional_id };
// `unavailable`: the server gave no answer, which says nothing about the user's permissions.
enum class Decision : std::uint8_t { allowed, refused, unavailable };

constexpr Decision decision_of(bool is_allowed) {
  return is_allowed ? Decision::allowed : Decision::refused;
}

// The views are valid only during the call that receives the request.
struct AccessRequest {
  std::string_view vhost;
  Resource resource = Resource::vhost;
  Access access = Access::read;  // ignored for a vhost
  std::string_view name;         // of the queue or exchange; for a topic, of its exchange
  // For a topic: the routing key, and the keys in the CC and BCC headers. All must be allowed.
  std::string_view routing_key;
  std::span<const std::string> extra_routing_keys;
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;

  // Returns the decision if it is known without waiting: from a token's scopes, or from a cache.
  // It is called for each published message, and must not block.
  virtual std::optional<bool> check_now(const AccessRequest& request) = 0;
  // Obtains a decision that check_now() did not have. `done` must be called once, from any thread,
  // within a bounded time.
  virtual void check(const AccessRequest& request, std::function<void(Decision)> done) = 0;
};

}  // namespace warren::auth
