#include "broker/protocols/kafka/connection/input.h"

#include <fmt/format.h>

#include "broker/protocols/kafka/codec/messages/produce.h"

namespace warren::kafka {

bool Input::may_be_transactional() const {
  const std::string_view arrived = unread().substr(0, size());
  if (const auto frame = split_request(Bytes(nullptr, arrived.substr(frame_size_bytes)))) {
    Reader reader(frame->rest, frame->version, ProduceRequest::api.is_flexible(frame->version));
    reader.skip_tagged_fields();
    std::optional<std::string_view> id;
    reader(id);
    if (reader.ok()) return id && !id->empty();
  }
  return arrived.size() < service::uncharged_bytes;
}

bool Input::check_size(std::uint64_t limit, std::string_view setting) {
  if (size() <= frame_size_bytes + limit) [[likely]]
    return true;
  if (unread().starts_with("\x16\x03"))
    context_.fail("the client uses TLS, but this listener does not: see kafka.listeners.ssl");
  else
    context_.fail(fmt::format("a request has {} bytes, but {} allows {}", size() - frame_size_bytes,
                              setting, limit));
  return false;
}

bool Input::check_request_size() {
  return check_size(context_.settings.kafka_max_request_size, "kafka.max_request_size");
}

bool Input::check_login_size() {
  return check_size(context_.settings.initial_frame_max, "before the login, initial_frame_max");
}

Bytes Input::take() {
  release();
  const std::size_t bytes = size();
  Bytes payload = Bytes::copy_of(unread().substr(frame_size_bytes, bytes - frame_size_bytes));
  stream_.input().skip(bytes);
  return payload;
}

void Input::reserve() {
  const std::size_t bytes = partial_frame_bytes();
  stream_.input().set_max_frame_bytes(bytes);
  if (bytes >= service::uncharged_bytes && stream_.input().is_scarce() &&
      context_.client.login().has_entered())
    reservation_.reserve(bytes);
}

}  // namespace warren::kafka
