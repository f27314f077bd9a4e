// BodyStream: the rest of a long response, produced piece by piece while the client reads, so that
// it is never all in memory. Owned by its Response; used on the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "broker/inspect/inspector.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

class BodyStream {
 public:
  static constexpr std::size_t piece_bytes = 256u << 10;
  struct Piece {
    std::string text;
    bool last = false;
  };

  virtual ~BodyStream() = default;
  // Returns nothing on failure. The server then closes the connection, so that the client sees that
  // the body is incomplete. Long work runs on the thread of `inspector`.
  virtual boost::asio::awaitable<std::optional<Piece>> next(inspect::Inspector& inspector) = 0;
  // The memory that it keeps between two pieces.
  virtual std::size_t held_bytes() const = 0;
  // The length of the whole body, including the Response's `text`. If unknown, the body is chunked.
  virtual std::optional<std::uint64_t> content_length() const { return std::nullopt; }
  // True if the server may close the connection to make room for another client.
  virtual bool is_endless() const { return false; }
};

// A text that is written in small steps. Pure: one thread at a time.
struct TextSource {
  // Appends the next step, and returns false after the last. A copy of the function continues
  // independently from the same position.
  std::function<bool(std::string& out)> write;
  std::size_t held_bytes = 0;  // memory that `write` keeps alive
  bool with_length = false;    // costs a second pass over a long text
};

// Returns a 200 response. Writes the first piece now and the others in the background. Any thread.
Response streamed_response(TextSource source);

}  // namespace warren::http
