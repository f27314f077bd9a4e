// Settings: the options and bounds of a STOMP connection, beside the common ones. Filled from the
// configuration by node. Immutable once serving: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "broker/auth/sasl.h"
#include "broker/protocols/common/connection_settings.h"

namespace warren::stomp {

struct Settings : protocols::ConnectionSettings {
  // For a CONNECT without a login. If the user is empty, such a CONNECT is refused.
  std::string default_user = "guest";
  std::string default_pass = "guest";
  // If set, it derives the user from the client's certificate when CONNECT has no login.
  std::optional<auth::SaslMechanism> certificate_login;
  bool implicit_connect = false;  // any first frame logs in as the default user
  bool hide_server_info = false;

  std::string default_vhost = "/";
  std::string default_topic_exchange = "amq.topic";
  bool default_nack_requeue = true;

  std::uint64_t max_frame_size = 4u << 20;  // in bytes, including the body
  std::size_t transaction_max = 256;        // open at once on one connection
  // Memory for receipts that wait for their messages. Above it, reading stops. It also limits the
  // receipts that wait for a COMMIT.
  std::size_t receipt_bytes = 4u << 20;
};

}  // namespace warren::stomp
