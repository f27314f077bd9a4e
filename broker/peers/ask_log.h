// The query by which a node reads a stream from another node's replica. Only members may send it.
// REQUIRES: feature level 4.
#pragma once

#include <string_view>

#include "broker/peers/queries.h"
#include "proto/logs.pb.h"

namespace warren::peers {

struct AskLog : Query<proto::LogQuery, proto::LogAnswer> {
  static constexpr std::string_view method = "/warren.proto.Logs/Ask";
};

}  // namespace warren::peers
