#include "broker/service/publish/content_block.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace warren::service {

namespace {

constexpr std::size_t largest_buffer = 128u << 10;
// Up to here a copy costs less than keeping a second owner.
constexpr std::size_t copied_body_limit = 2u << 10;

}  // namespace

queue::Content ContentBlock::place(const Message& message, std::string_view properties) {
  const Bytes& body = message.body;
  const bool stays = body.size() > copied_body_limit && body.owner() != nullptr;
  const std::size_t size = message.exchange.size() + message.routing_key.size() +
                           properties.size() + message.native.size() + (stays ? 0 : body.size());
  if (size > free_.size()) {
    // The capacity is a multiple of this message's size, because consecutive messages usually have
    // the same size.
    const std::size_t capacity = std::max(size, std::min(placed_, largest_buffer) / size * size);
    buffer_ = std::make_shared_for_overwrite<char[]>(capacity);
    free_ = {buffer_.get(), capacity};
  }
  placed_ += size;
  queue::Content content;
  content.exchange = append(message.exchange);
  content.routing_key = append(message.routing_key);
  content.properties = append(properties);
  content.native = append(message.native);
  content.body = stays ? body.view() : append(body.view());
  content.has_bcc = message.properties.has_bcc;
  if (stays)
    content.owner = std::make_shared<std::pair<std::shared_ptr<char[]>, Bytes>>(buffer_, body);
  else
    content.owner = buffer_;
  return content;
}

std::string_view ContentBlock::append(std::string_view bytes) {
  if (bytes.empty()) return {};
  std::memcpy(free_.data(), bytes.data(), bytes.size());
  const std::string_view placed(free_.data(), bytes.size());
  free_ = free_.subspan(bytes.size());
  return placed;
}

}  // namespace warren::service
