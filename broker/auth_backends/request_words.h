// The words with which RabbitMQ describes an access to a server. Pure: any thread.
#pragma once

#include <string>
#include <vector>

#include "broker/auth/authorizer.h"

namespace warren::auth_backends {

inline const char* word_for(auth::Access access) {
  constexpr const char* words[] = {"configure", "write", "read"};
  return words[static_cast<int>(access)];
}

inline const char* word_for(auth::Resource resource) {
  constexpr const char* words[] = {"vhost", "exchange", "queue", "topic"};
  return words[static_cast<int>(resource)];
}

// A server is asked once for each. A request that is not about a topic has one empty key.
inline std::vector<std::string> routing_keys_of(const auth::AccessRequest& request) {
  std::vector<std::string> keys{std::string(request.routing_key)};
  keys.insert(keys.end(), request.extra_routing_keys.begin(), request.extra_routing_keys.end());
  return keys;
}

}  // namespace warren::auth_backends
