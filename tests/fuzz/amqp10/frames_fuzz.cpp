// AMQP 1.0 frames: whatever decodes can be encoded, and then decodes to the same again.
#include <cstddef>
#include <cstdint>

#include "broker/amqp10_codec/frame.h"
#include "broker/base/check.h"

using namespace warren::amqp10;

namespace {

// Empty if the value does not decode.
template <typename Composite>
std::string reencoded(Value value) {
  std::string out;
  Writer writer(out);
  if (const auto decoded = decode<Composite>(value)) encode(writer, *decoded);
  return out;
}

constexpr std::string (*codecs[])(Value) = {
    reencoded<Open>,           reencoded<Begin>,       reencoded<Attach>,
    reencoded<Flow>,           reencoded<Transfer>,    reencoded<Disposition>,
    reencoded<Detach>,         reencoded<End>,         reencoded<Close>,
    reencoded<SaslMechanisms>, reencoded<SaslInit>,    reencoded<SaslChallenge>,
    reencoded<SaslResponse>,   reencoded<SaslOutcome>, reencoded<Declare>,
    reencoded<Discharge>};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view unread(reinterpret_cast<const char*>(data), size);
  while (true) {
    const auto frame = read_frame(unread, 4096);
    if (!frame || !*frame) return 0;
    for (const auto codec : codecs) {
      const std::string encoded = codec((*frame)->performative);
      if (encoded.empty()) continue;
      std::string_view rest = encoded;
      const Expected<Value> value = read_value(rest);
      CHECK(value.has_value() && rest.empty());
      CHECK(codec(*value) == encoded);
    }
  }
}
