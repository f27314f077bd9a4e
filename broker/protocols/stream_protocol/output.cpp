#include "broker/protocols/stream_protocol/output.h"

#include <utility>

#include "broker/service/stats/traffic.h"

namespace warren::stream_protocol {

void Output::send_frame() {
  work_budget_.touch();
  if (!is_in_chunk()) return buffer().append(frame_);
  held_ += frame_;
  charge();
}

void Output::count_error(Code code, std::uint64_t times) {
  auto& errors = traffic_.totals().stream_errors;
  const std::size_t index = std::to_underlying(code);
  if (code != Code::ok && index < errors.size()) errors[index] += times;
}

void Output::begin_chunk(const DeliverHead& head) {
  CHECK(!is_in_chunk(), "a chunk within another");
  frame_.clear();
  encode_deliver_head(frame_, head);
  send_frame();
  missing_bytes_ = head.chunk.data_bytes;
}

void Output::add_entries(const Bytes& entries) {
  CHECK(entries.size() <= missing_bytes_, "{} bytes for a chunk that lacks {}", entries.size(),
        missing_bytes_);
  work_budget_.touch();
  if (should_copy(entries.size()))
    buffer().append(entries.view());
  else
    buffer().append(entries);
  missing_bytes_ -= entries.size();
  mark_delivered();
  if (!is_in_chunk() && !held_.empty()) buffer().append(std::exchange(held_, {}));
}

}  // namespace warren::stream_protocol
