#include "broker/protocols/kafka/connection/request_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "broker/protocols/kafka/codec/request_list.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

template <typename Request>
std::shared_ptr<CallState> decode_call(ConnectionContext& context, const RequestFrame& frame) {
  auto state = std::make_shared<typename Call<Request>::State>(context, frame);
  const std::optional<std::size_t> decoded_bytes = decode_request(frame, state->request);
  if (!decoded_bytes) return nullptr;
  state->memory.set(frame.client_id.size() + frame.rest.size() + *decoded_bytes);
  return state;
}

// Counts the topics, groups and other resources that a request names.
std::size_t count_names(const auto& message) {
  std::size_t count = 0;
  if constexpr (requires { message.topics->size(); })
    count += message.topics ? message.topics->size() : 0;
  if constexpr (requires { message.topics.size(); }) count += message.topics.size();
  if constexpr (requires { message.users->size(); })
    count += message.users ? message.users->size() : 0;
  if constexpr (requires { message.names.size(); }) count += message.names.size();
  if constexpr (requires { message.resources.size(); }) count += message.resources.size();
  if constexpr (requires { message.keys.size(); }) count += message.keys.size();
  if constexpr (requires { message.only; }) count += count_names(message.only);
  if constexpr (requires { message.groups.size(); })
    for (const auto& group : message.groups)
      count += 1 + count_names(group);
  return count;
}

template <typename Request>
void serve_call(const std::shared_ptr<CallState>& state) {
  const Call<Request> call(std::static_pointer_cast<typename Call<Request>::State>(state));
  if (const std::size_t names = count_names(call.request()); names > max_requested_names)
    return call.context().fail(
        fmt::format("a {} request names {} topics or groups, and the limit is {}",
                    Request::api.name, names, max_requested_names));
  void (*const handler)(const Call<Request>&) = handle;
  handler(call);
}

std::int16_t key_of_type(const RequestType& type) {
  return type.api.key;
}

}  // namespace

std::span<const RequestType> request_types() {
  static const std::vector<RequestType> all = [] {
    std::vector<RequestType> types;
    for_each_request([&]<typename Request>(std::type_identity<Request>) {
      types.push_back({Request::api, decode_call<Request>, serve_call<Request>});
    });
    std::ranges::sort(types, {}, key_of_type);
    return types;
  }();
  return all;
}

const RequestType* find_request_type(std::int16_t key) {
  const std::span<const RequestType> types = request_types();
  const auto found = std::ranges::find(types, key, key_of_type);
  return found == types.end() ? nullptr : &*found;
}

}  // namespace warren::kafka
