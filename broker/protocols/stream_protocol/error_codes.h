// Translates the service's errors into the protocol's response codes. Pure.
#pragma once

#include "broker/base/error.h"
#include "broker/protocols/stream_protocol/codec/commands.h"

namespace warren::stream_protocol {

inline Code code_of(const Error& error) {
  switch (error.code) {
    case ReplyCode::not_found:
      return Code::stream_does_not_exist;
    case ReplyCode::access_refused:
      return Code::access_refused;
    case ReplyCode::internal_error:
      return Code::stream_not_available;
    default:
      return Code::precondition_failed;
  }
}

}  // namespace warren::stream_protocol
