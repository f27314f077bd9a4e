#include "broker/service/backend/dead_letter_address.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/amqp_codec/death.h"
#include "broker/base/utf8.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/routing/hash.h"
#include "broker/service/publish/direct_enqueue.h"
#include "broker/service/publish/message_headers.h"

namespace warren::service {

namespace {

constexpr std::uint64_t ms_per_second = 1000;

struct LetterBytes {
  std::string exchange, routing_key, properties, body, native;
};

// A migrated message's mark and counts of earlier deliveries apply only to its first queue.
std::optional<std::string> without_earlier_deliveries(const queue::Content& content) {
  if (!is_placed_as_redelivered(content)) return std::nullopt;
  const amqp::HeaderEdit edits[] = {{"BCC", std::nullopt},
                                    {"x-acquired-count", std::nullopt},
                                    {"x-delivery-count", std::nullopt}};
  Result<std::string> edited = amqp::edit_headers(content.properties, edits);
  return edited ? std::optional(*std::move(edited)) : std::nullopt;
}

// With a different routing key, the letter is routed by that key alone, and the message's CC and
// BCC keys no longer apply.
amqp::DeadProperties properties_of(const queue_group::DeadLetterJob& job) {
  const amqp::Death death{job.route.queue, queue::name_of(job.reason),
                          job.died.value / ms_per_second, job.content.exchange,
                          job.content.routing_key};
  const std::optional<std::string> edited = without_earlier_deliveries(job.content);
  return amqp::with_death(edited ? std::string_view(*edited) : job.content.properties, death,
                          job.content.dead_letter, !job.route.key.has_value());
}

std::string_view letter_key_of(const queue_group::DeadLetterJob& job) {
  return job.route.key ? std::string_view(*job.route.key) : job.content.routing_key;
}

// Arguments and policies can hold any bytes, but a delivery has only short strings.
std::string as_short_string(std::string_view name) {
  return std::string(utf8_prefix(as_utf8(std::string(name)), UINT8_MAX));
}

queue::Publish publish_of(const queue_group::DeadLetterJob& job, amqp::DeadProperties dead) {
  auto bytes = std::make_shared<const LetterBytes>(LetterBytes{
      as_short_string(job.route.exchange), as_short_string(letter_key_of(job)), std::move(dead.raw),
      std::string(job.content.body), std::string(job.content.native)});
  queue::Publish publish;
  publish.content = {bytes, bytes->exchange, bytes->routing_key, bytes->properties, bytes->body,
                     true};
  publish.content.native = bytes->native;
  publish.persistent = dead.properties.delivery_mode == 2;
  publish.priority = dead.properties.priority;
  return publish;
}

std::vector<QueueId> route(const queue_group::DeadLetterJob& job, const queue::Content& content,
                           const catalog::Snapshot& catalog, NodeId self) {
  const auto scan = amqp::scan_properties(content.properties).value_or(amqp::PropertyScan());
  const MessageHeaders headers(scan);
  const auto copies = extra_routing_keys(scan);
  routing::Message message;
  message.routing_key = letter_key_of(job);
  message.headers = &headers;
  if (copies) message.copies = *copies;
  message.from_broker = true;
  message.node = self;
  message.random = routing::hash_mix(job.number.value, job.queue.value);
  std::vector<QueueId> queues;
  (void)catalog.route(job.route.vhost, job.route.exchange, message, queues);
  return queues;
}

void add_target(AddressedLetter& letter, const catalog::QueueInfo& queue,
                const catalog::PolicyBook& policies, bool apart) {
  auto target = std::ranges::find(letter.targets, queue.group, &AddressedLetter::Target::group);
  if (apart || target == letter.targets.end()) {
    const queue::Settings settings = catalog::queue_settings(queue, policies);
    const bool buries =
        settings.overflow == queue::Overflow::reject_publish_dlx && settings.dead_letters;
    letter.targets.push_back({queue.group, {}, buries});
    target = std::prev(letter.targets.end());
  }
  target->queues.push_back(queue.id);
}

}  // namespace

AddressedLetter address_letter(const queue_group::DeadLetterJob& job,
                               const catalog::Snapshot& catalog, NodeId self) {
  amqp::DeadProperties dead = properties_of(job);
  const amqp::FieldTable headers = *dead.properties.headers;
  AddressedLetter letter;
  letter.publish = publish_of(job, std::move(dead));
  letter.publish.content.has_bcc = job.content.has_bcc && headers.contains("BCC");
  const queue::Content& content = letter.publish.content;
  std::vector<QueueId> queues = route(job, content, catalog, self);
  letter.found = !content.exchange.empty() &&
                 catalog::apply_subscription_filters(
                     catalog, {content.properties, content.native, job.died.value}, queues);
  for (QueueId id : queues) {
    const catalog::QueueInfo* queue = catalog.queue(id);
    if (queue == nullptr) continue;
    letter.found |= !queue->hidden();
    if (std::ranges::find(job.reached, id) != job.reached.end()) continue;
    if (amqp::completes_cycle(headers, queue->name))
      letter.cycles.push_back(id);
    else
      add_target(letter, *queue, *catalog.policies(), job.route.retained);
  }
  return letter;
}

}  // namespace warren::service
