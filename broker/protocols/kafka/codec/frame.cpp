#include "broker/protocols/kafka/codec/frame.h"

namespace warren::kafka {

std::uint64_t frame_bytes(std::string_view input) {
  Reader reader(Bytes(nullptr, input), 0, false);
  std::uint32_t size = 0;
  reader(size);
  return reader.ok() ? frame_size_bytes + std::uint64_t{size} : 0;
}

std::optional<std::int16_t> first_key(std::string_view input) {
  Reader reader(Bytes(nullptr, input), 0, false);
  std::uint32_t size = 0;
  std::int16_t key = 0;
  reader(size, key);
  return reader.ok() && size >= sizeof key ? std::optional(key) : std::nullopt;
}

std::optional<RequestFrame> split_request(const Bytes& payload) {
  Reader reader(payload, 0, false);
  RequestFrame frame;
  std::optional<std::string_view> client_id;
  reader(frame.key, frame.version, frame.correlation_id, client_id);
  if (!reader.ok()) return std::nullopt;
  frame.client_id = client_id.value_or("");
  frame.rest = Bytes(payload.owner(), reader.rest());
  return frame;
}

// A client reads the response to ApiVersions before it knows whether the broker has flexible
// versions, so that header never has tags.
void begin_response(Pieces& out, const Api& api, Version version, std::int32_t correlation_id) {
  Writer writer(out, version, api.is_flexible(version) && api.key != api_versions_key);
  writer(std::uint32_t{0}, correlation_id);
  writer.write_tagged_fields();
}

void end_response(Pieces& out) {
  Pieces size;
  Writer(size, 0, false)(static_cast<std::uint32_t>(out.size() - frame_size_bytes));
  out.overwrite(0, size.text());
}

}  // namespace warren::kafka
