// The frames of Kafka's protocol. Pure.
//
//   request:   size i32, key i16, version i16, correlation id i32, client id, [tags], body
//   response:  size i32, correlation id i32, [tags], body
//
// Only flexible versions have tags. The client id has a length of 16 bits even in those.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "broker/base/bytes.h"
#include "broker/protocols/kafka/codec/reader.h"
#include "broker/protocols/kafka/codec/writer.h"

namespace warren::kafka {

inline constexpr std::size_t frame_size_bytes = 4;

// The size of the first frame with its size field, or 0 if that field is incomplete.
std::uint64_t frame_bytes(std::string_view input);
// The key of the first request, if that much of it has arrived.
std::optional<std::int16_t> first_key(std::string_view input);

struct RequestFrame {
  std::int16_t key = 0;
  Version version = 0;
  std::int32_t correlation_id = 0;
  std::string_view client_id;  // empty if it is null; it points into the buffer of `rest`
  Bytes rest;                  // the header's tags and the body
};

// `payload` is a frame without its size field. Returns nothing if the header is malformed.
std::optional<RequestFrame> split_request(const Bytes& payload);

// Returns the memory that the request takes beside the frame, or nothing if it is malformed or too
// large. Bytes after the last field are ignored, as Kafka does.
template <typename Request>
std::optional<std::size_t> decode_request(const RequestFrame& frame, Request& request) {
  Reader reader(frame.rest, frame.version, Request::api.is_flexible(frame.version));
  reader.skip_tagged_fields();
  reader(request);
  return reader.ok() ? std::optional(reader.decoded_bytes()) : std::nullopt;
}

struct ResponseFrame {
  Pieces bytes;
  ErrorCode first_error = ErrorCode::none;
};

// These enclose the body of a response.
void begin_response(Pieces& out, const Api& api, Version version, std::int32_t correlation_id);
void end_response(Pieces& out);

template <typename Response>
ResponseFrame encode_response(const Api& api, Version version, std::int32_t correlation_id,
                              const Response& response) {
  ResponseFrame frame;
  begin_response(frame.bytes, api, version, correlation_id);
  Writer writer(frame.bytes, version, api.is_flexible(version));
  writer(response);
  end_response(frame.bytes);
  frame.first_error = writer.first_error();
  return frame;
}

}  // namespace warren::kafka
