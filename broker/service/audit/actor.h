// Actor: who asks for a change. A plain value: any thread.
#pragma once

#include <string>

namespace warren::service {

// The default is the node itself. The names of users that are not accounts are RabbitMQ's.
struct Actor {
  static constexpr const char* node_user = "rmq-internal";
  static constexpr const char* command_line_user = "rmq-cli";

  std::string user = node_user;
  std::string address = "this node";
  std::string connection{};  // its name, if a client's connection acts
};

}  // namespace warren::service
