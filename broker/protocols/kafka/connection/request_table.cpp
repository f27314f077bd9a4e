#include "broker/protocols/kafka/connection/request_table.h"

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

template <typename Request>
void serve_call(const std::shared_ptr<CallState>& state) {
  void (*const handler)(Call<Request>) = handle;
  handler(Call<Request>(std::static_pointer_cast<typename Call<Request>::State>(state)));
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
