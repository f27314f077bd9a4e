#include "broker/perf/consumer.h"

#include <cstring>
#include <utility>

namespace warren::perf {

void Consumer::on_body_start(std::string_view bytes) {
  std::int64_t sent = 0;
  if (bytes.size() < sizeof sent) return;
  std::memcpy(&sent, bytes.data(), sizeof sent);
  const std::int64_t now = now_ns();
  const std::int64_t due = sent + std::int64_t{options_.delay_ms} * 1'000'000;
  // A message of an earlier boot would give nonsense.
  if (sent > 0 && due <= now) tally_.delivery.add(static_cast<std::uint64_t>(now - due));
  if (sent > 0 && options_.delay_ms > 0 && due > now)
    tally_.failure = "a delayed message was delivered before its due time";
}

void Consumer::on_whole_message() {
  ++tally_.consumed;
  if (options_.auto_ack || ++unacknowledged_ < options_.ack_every) return;
  settle();
}

void Consumer::settle() {
  if (options_.auto_ack || std::exchange(unacknowledged_, 0) == 0) return;
  acknowledge();
}

}  // namespace warren::perf
