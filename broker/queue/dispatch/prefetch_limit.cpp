#include "broker/queue/dispatch/prefetch_limit.h"

#include "broker/queue/dispatch/consumers.h"

namespace warren::queue {

std::uint8_t wanted_pressure(const SessionFlow& flow, const DispatcherConfig& config) {
  const std::uint64_t tight = config.session_octets, most = 2 * config.session_octets;
  if (flow.bytes >= most) return 2;
  if (flow.pressure == 2 && flow.bytes >= most - most / 4) return 2;
  if (flow.bytes >= tight) return 1;
  return flow.pressure > 0 && flow.bytes >= tight - tight / 4 ? 1 : 0;
}

std::uint64_t window_bytes(std::uint8_t pressure, const DispatcherConfig& config) {
  return pressure == 0 ? config.window_octets : pressure == 1 ? config.tight_window_octets : 1;
}

bool has_credit(const ConsumerState& state, const DispatcherConfig& config) {
  if (state.cursor && state.cursor->pulls) return state.attached && state.cursor->permit_request;
  if (state.cursor && state.cursor->at_end) return false;
  if (state.selection && state.selection->rest != Rest::none) return false;
  return has_window(state, config);
}

bool has_window(const ConsumerState& state, const DispatcherConfig& config) {
  if (!state.attached || state.paused || !state.consumer.has_link_credit()) return false;
  if (state.octets >= window_bytes(state.pressure, config)) return false;
  if (state.consumer.no_ack) return state.outstanding < config.no_ack_messages;
  return state.consumer.prefetch == 0 || state.outstanding < state.consumer.prefetch;
}

}  // namespace warren::queue
