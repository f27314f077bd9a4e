#include "broker/peers/grpc/window_updates.h"

#include <dlfcn.h>

#include <cstdint>
#include <string_view>
#include <utility>

#include "broker/base/check.h"
#include "broker/peers/grpc/grpc_version.h"

// gRPC does not install the header that declares these.
// NOLINTBEGIN(readability-identifier-naming)
struct grpc_chttp2_transport;
enum grpc_chttp2_initiate_write_reason : std::uint32_t {};  // NOLINT(performance-enum-size)
void grpc_chttp2_initiate_write(grpc_chttp2_transport* transport,
                                grpc_chttp2_initiate_write_reason reason);
// NOLINTEND(readability-identifier-naming)

namespace warren::peers {

namespace {

// Far below gRPC's stream window of 4 MiB. A sender waits for a deferred update only if its next
// message has filled that window before the read begins, and then until the next ping, for 2 s at
// most. A stream that has recently carried a large message therefore defers nothing.
constexpr std::size_t max_unannounced_bytes = 16u << 10;
constexpr std::size_t large_message_bytes = 256u << 10, reads_after_large_message = 256;
constexpr std::size_t message_prefix_bytes = 5;

// The count of the stream whose read is starting on this thread, or null.
thread_local std::size_t* reading_stream_bytes = nullptr;

template <typename Function>
Function* grpc_function(const char* symbol) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, symbol));
}

// Compares the name, because the numbers differ between gRPC's versions.
bool is_window_update(grpc_chttp2_initiate_write_reason reason) {
  static const auto name_of = grpc_function<const char*(grpc_chttp2_initiate_write_reason)>(
      "_Z40grpc_chttp2_initiate_write_reason_string33grpc_chttp2_initiate_write_reason");
  return name_of != nullptr && std::string_view(name_of(reason)) == "STREAM_FLOW_CONTROL";
}

// gRPC may go on to run other threads' operations inside the same call, so only the first update
// counts.
bool defers(grpc_chttp2_initiate_write_reason reason) {
  if (reading_stream_bytes == nullptr || !is_window_update(reason)) return false;
  std::size_t& unannounced = *std::exchange(reading_stream_bytes, nullptr);
  if (unannounced < max_unannounced_bytes) return true;
  unannounced = 0;
  return false;
}

}  // namespace

void WindowUpdates::on_message(std::size_t bytes) {
  unannounced_bytes_ += message_prefix_bytes + bytes;
  if (bytes >= large_message_bytes) undeferred_reads_ = reads_after_large_message;
}

void WindowUpdates::begin_read(const std::function<void()>& start_read) {
  if (!is_tested_grpc()) return start_read();
  if (undeferred_reads_ > 0) {
    --undeferred_reads_;
    unannounced_bytes_ = 0;
    return start_read();
  }
  reading_stream_bytes = &unannounced_bytes_;
  start_read();
  reading_stream_bytes = nullptr;
}

}  // namespace warren::peers

void grpc_chttp2_initiate_write(grpc_chttp2_transport* transport,
                                grpc_chttp2_initiate_write_reason reason) {
  static const auto original = warren::peers::grpc_function<decltype(grpc_chttp2_initiate_write)>(
      "_Z26grpc_chttp2_initiate_writeP21grpc_chttp2_transport33grpc_chttp2_initiate_write_reason");
  CHECK(original != nullptr, "gRPC calls a function that it does not export");
  if (!warren::peers::defers(reason)) original(transport, reason);
}
