// Finds the offset that an OffsetSpec names.
#pragma once

#include "broker/protocols/stream_protocol/codec/commands.h"
#include "broker/service/log/log.h"

namespace warren::stream_protocol {

// It asks the stream's leader, so `next` follows every confirmed record. An offset outside the
// stream becomes its first offset or its end. Errors: those of service::Log.
void find_start_offset(service::Log& log, QueueId stream, OffsetSpec start, Done<Ordinal> done);

// The response code for an error of the service.
Code code_of_subscription_error(const Error& error);

}  // namespace warren::stream_protocol
