// The commands that give a JMS client id to one connection. Both need `jms_level`. Pure values: any
// thread. docs/internals/decisions/0037-jms.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "broker/base/ids.h"

namespace warren::catalog {

struct ClientIdOwner {
  SessionId session;
  std::uint64_t key = 0;  // at which its node answers whether the connection is open
  bool operator==(const ClientIdOwner&) const = default;
};

struct ClientIdInfo {
  std::string vhost, name;
  ClientIdOwner owner;
};

// Error: 405, the id has an owner other than `replaced`.
struct ClaimClientId {
  ClientIdInfo id;
  std::optional<ClientIdOwner> replaced;
};

// Does nothing if the id has another owner.
struct ReleaseClientId {
  ClientIdInfo id;
};

}  // namespace warren::catalog
