#include "broker/queue_group/session/batch_compressor.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/queue_group/codec/compression.h"

namespace warren::queue_group {
namespace {

// Below these sizes, the cost of a write or of a message hardly depends on its bytes.
constexpr std::size_t min_compressed_batch_bytes = 256;
constexpr std::size_t min_compressed_message_bytes = 64;
// An occasional incompressible message must not suspend compression.
constexpr std::size_t failures_before_skipping = 4;
constexpr std::size_t skipped_per_attempt = 16;

bool has_content_to_compress(const queue::ClientCommand& command) {
  const auto* publish = std::get_if<queue::Publish>(&command);
  if (publish == nullptr) return std::holds_alternative<queue::Part>(command);
  return publish->content.size() >= min_compressed_message_bytes;
}

}  // namespace

Bytes BatchCompressor::process(Bytes batch, std::span<const queue::ClientCommand> commands) {
  if (!enabled_ || batch.size() < min_compressed_batch_bytes ||
      std::ranges::none_of(commands, has_content_to_compress))
    return batch;
  // Larger batches end the pause sooner, because messages that do not shrink singly may together.
  if (const std::size_t counted = std::max(batch.size(), failed_bytes_); counted <= skip_bytes_) {
    skip_bytes_ -= counted;
    return batch;
  }
  if (auto compressed = compress(batch.view())) {
    failures_ = skip_bytes_ = 0;
    return Bytes(*std::move(compressed));
  }
  failed_bytes_ = batch.size();
  if (++failures_ >= failures_before_skipping) skip_bytes_ = skipped_per_attempt * failed_bytes_;
  return batch;
}

}  // namespace warren::queue_group
