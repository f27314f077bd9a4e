// ShareGroupHeartbeat, with which a consumer tries to join a share group. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/protocols/kafka/codec/api.h"
#include "broker/protocols/kafka/codec/messages/consumer_groups.h"

namespace warren::kafka {

struct ShareGroupHeartbeatRequest {
  static constexpr Api api{
      .key = 76, .name = "ShareGroupHeartbeat", .min = 0, .max = 1, .flexible = 0};
  using Response = ConsumerGroupHeartbeatResponse;  // it has the same fields

  std::string_view group, member_id;
  std::int32_t member_epoch = 0;
  std::optional<std::string_view> rack;
  std::optional<std::vector<std::string_view>> topics;

  static void fields(auto& self, auto& io) {
    io(self.group, self.member_id, self.member_epoch, self.rack, self.topics);
  }
};

}  // namespace warren::kafka
