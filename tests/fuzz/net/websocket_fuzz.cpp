// WebSocket: the result of decoding frames does not depend on how the bytes arrive, and every
// upgrade request gets a complete answer.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/base/check.h"
#include "broker/net/websocket/frame_reader.h"
#include "broker/net/websocket/upgrade.h"

using namespace warren;
using namespace warren::net::websocket;

namespace {

std::string decode_in_steps(FrameReader& reader, std::string bytes, std::size_t step) {
  std::string payload;
  for (std::size_t at = 0; at < bytes.size(); at += step)
    payload.append(&bytes[at], reader.decode({&bytes[at], std::min(step, bytes.size() - at)}));
  return payload;
}

bool found_invalid_text(const FrameReader& reader) {
  return reader.end() && reader.end()->code == CloseCode::invalid_text;
}

void check_frames(const std::string& bytes, std::size_t step) {
  FrameReader whole, divided;
  const std::string expected = decode_in_steps(whole, bytes, bytes.size());
  const std::string payload = decode_in_steps(divided, bytes, step);
  // How early invalid text is noticed does depend on the reads.
  if (found_invalid_text(whole) || found_invalid_text(divided)) return;
  CHECK(payload == expected);
  CHECK(whole.end().has_value() == divided.end().has_value());
  CHECK(whole.take_ping() == divided.take_ping());
}

void check_text(std::string_view bytes, std::size_t step) {
  TextCheck check;
  for (std::size_t at = 0; at < bytes.size(); at += step)
    check.add(bytes.substr(at, step));
  CHECK(check.is_valid() == is_utf8(bytes));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(data, data + size);
  for (const std::size_t step : {1u, 7u}) {
    check_frames(bytes, step);
    check_text(bytes, step);
  }
  const auto answer = answer_upgrade(bytes, {.subprotocols = {"mqtt"}}, {});
  CHECK((answer ? answer->response : answer.error().response).contains(end_of_request));
  return 0;
}
