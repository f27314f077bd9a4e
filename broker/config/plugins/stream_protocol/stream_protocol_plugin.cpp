#include "broker/config/plugins/stream_protocol/stream_protocol_plugin.h"

#include "broker/config/tables/rows.h"

namespace warren::config {

std::vector<Setting> stream_protocol_rows() {
  using namespace tables;
  return {
      {"stream.frame_max", Unit::bytes, &S::stream_frame_max,
       "The frame size proposed to stream clients. Only Publish frames may exceed it. 0 means the "
       "highest allowed value",
       0, largest_stream_frame},
      {"stream.heartbeat", Unit::seconds, &S::stream_heartbeat_s,
       "The heartbeat timeout proposed to stream clients, which may choose another value. 0 "
       "proposes no heartbeats",
       0, 65535},
      {"stream.login_timeout", Unit::milliseconds, &S::stream_login_timeout,
       "The time that a stream client has to log in", 100, hour_ms},
      {"stream.request_timeout", Unit::milliseconds, &S::stream_request_timeout,
       "The time that a single active consumer has to answer when it is activated or deactivated",
       100, hour_ms},
  };
}

}  // namespace warren::config
