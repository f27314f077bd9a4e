#include "broker/catalog/policy/cache_size.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/base/codec.h"
#include "broker/base/default_cache_size.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/definitions.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/levels.h"
#include "broker/catalog/tables.h"

namespace warren::catalog {

namespace {

constexpr std::string_view cache_size_argument = "x-cache-size";

bool deduplicates(const Arguments& arguments) {
  const Argument* enabled = find_argument(arguments, "x-message-deduplication");
  return enabled != nullptr && enabled->value == "true" && !is_stream(arguments);
}

bool has_cache_argument(const Arguments& arguments) {
  return find_argument(arguments, cache_size_argument) != nullptr ||
         find_argument(arguments, "x-cache-ttl") != nullptr;
}

bool has_default_cache_size(const Arguments& arguments) {
  return find_argument(arguments, cache_size_argument) == nullptr ||
         integer_argument(arguments, cache_size_argument) == default_cache_size;
}

// A field of an AMQP 0-9-1 table, with a signed 32-bit value.
std::string encoded_default_cache_size() {
  ByteWriter out;
  out.u8(cache_size_argument.size());
  out.raw(cache_size_argument);
  out.u8('I');
  out.u32_be(default_cache_size);
  return out.take();
}

}  // namespace

bool keys_end_with_messages(const QueueInfo& queue, Level level) {
  return level >= level_6 && deduplicates(queue.arguments) && !has_cache_argument(queue.arguments);
}

void add_default_cache_sizes(Tables& tables) {
  std::vector<std::shared_ptr<QueueInfo>> changed;
  tables.queues.for_each([&changed](const QueueInfo& queue) {
    if (keys_end_with_messages(queue, level_6))
      changed.push_back(std::make_shared<QueueInfo>(queue));
  });
  for (std::shared_ptr<QueueInfo>& queue : changed) {
    queue->arguments.push_back(
        {std::string(cache_size_argument), "signedint", std::to_string(default_cache_size)});
    if (!queue->arguments_octets.empty()) queue->arguments_octets += encoded_default_cache_size();
    tables.queues_by_id.put(queue);
    tables.queues.put(std::move(queue));
  }
}

Arguments with_equivalent_cache_size(const QueueInfo& current, Arguments received, Level level) {
  const Arguments& own = current.arguments;
  if (level < level_6 || !deduplicates(own) || !has_cache_argument(own) ||
      !has_default_cache_size(own) || !has_default_cache_size(received))
    return received;
  std::erase_if(received, [](const Argument& one) { return one.name == cache_size_argument; });
  if (const Argument* size = find_argument(own, cache_size_argument)) received.push_back(*size);
  return received;
}

}  // namespace warren::catalog
