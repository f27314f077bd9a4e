// Translates between the terms of federation and those of the transfer engine. Pure: any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/federation/upstream.h"
#include "broker/shovel/transfer_engine.h"

namespace warren::federation {

inline shovel::AckMode to_engine_mode(AckMode mode) {
  if (mode == AckMode::on_confirm) return shovel::AckMode::on_confirm;
  return mode == AckMode::on_publish ? shovel::AckMode::on_publish : shovel::AckMode::no_ack;
}

// The engine's errors begin with the end that has failed.
inline std::string to_link_error(std::string error) {
  constexpr std::string_view source = "the source", destination = "the destination";
  if (error.starts_with(source))
    error.replace(0, source.size(), "the upstream");
  else if (error.starts_with(destination))
    error.replace(0, destination.size(), "the downstream");
  return error;
}

}  // namespace warren::federation
