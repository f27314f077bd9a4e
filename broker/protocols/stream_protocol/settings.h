// Settings: the options and bounds of a stream protocol connection, beside the common ones. Filled
// from the configuration by plugin.cpp. Immutable once serving: any thread.
#pragma once

#include "broker/protocols/common/connection_settings.h"

namespace warren::stream_protocol {

struct Settings : protocols::ConnectionSettings {
  Milliseconds request_timeout{60'000};  // for the response to a ConsumerUpdate
};

}  // namespace warren::stream_protocol
