// The parts of a queue group's snapshot, the group's first: what is restored says the same once it
// was written again.
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/protocols/mqtt/state/mqtt_part.h"
#include "broker/queue_group/queue_state.h"
#include "tests/fuzz/pieces.h"
#include "tests/fuzz/round_trip.h"

using namespace warren;
using namespace warren::queue_group;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const PartTypes parts{mqtt::MqttPart::type()};
  QueueState state(QueueParts::default_span, parts);
  const std::vector<std::string> pieces = fuzz::pieces_of(data, size);
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const char* key = pieces[i].starts_with('\1') ? "m" : "q";  // no record has version 1
    if (!state.restore(i == 0 ? "g" : key, pieces[i])) return 0;
  }
  if (pieces.empty() || !state.on_restored()) return 0;
  fuzz::check_snapshot(state, QueueParts::default_span, parts);
  return 0;
}
