// Delay: by how much later than now a publish is to be ready, as its headers say: `x-delay` in
// milliseconds, or `x-delay-level`, one of the levels of its exchange. Pure: the conversation's
// reactor.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/snapshot.h"
#include "broker/service/message.h"

namespace warren::service {

struct Delay {
  std::uint64_t ms = 0;         // 0: none
  std::uint64_t by_header = 0;  // of x-delay, which counts where both delay
  std::uint32_t level = 0;      // of x-delay-level, from 1; 0: none
};

// Of what is no positive number x-delay has none. Error: 406, an x-delay-level that the exchange
// does not have.
Result<Delay> delay_of(const Message& message, const catalog::Snapshot& catalog,
                       std::string_view vhost);

// How the headers are kept: below zero where they delayed, so that who publishes them again does
// not delay again.
void keep_delay(const Delay& delay, std::vector<amqp::HeaderEdit>& edits);

}  // namespace warren::service
