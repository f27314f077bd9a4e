#include "broker/protocols/http/messaging/message_mover.h"

#include <fmt/format.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "broker/amqp_codec/properties.h"
#include "broker/catalog/backup_parameters.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/messaging/browse_messages.h"
#include "broker/service/backend/stored_outcome.h"
#include "broker/service/message.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

constexpr std::size_t max_skip_reasons = 20, max_death_name = 255;

struct LastDeath {
  std::string queue, exchange, routing_key;
};

// Null unless the field is an array that begins with a T.
template <typename T>
const T* first_in_array(const amqp::FieldTable& table, std::string_view name) {
  const amqp::FieldValue* field = table.find(name);
  const auto* array = field ? field->get_if<amqp::FieldArray>() : nullptr;
  return array && !array->values.empty() ? array->values.front().get_if<T>() : nullptr;
}

// A client can write any x-death header. Its message must not appear to come from an exchange that
// the client may not publish to, so it gets the default exchange.
std::optional<LastDeath> last_death(const amqp::FieldTable& headers, bool is_from_broker) {
  const auto* entry = first_in_array<amqp::FieldTable>(headers, "x-death");
  const std::string queue(entry ? entry->as_string("queue").value_or("") : "");
  if (queue.empty() || queue.size() > max_death_name) return std::nullopt;
  const auto* key = first_in_array<std::string>(*entry, "routing-keys");
  const std::string exchange(entry->as_string("exchange").value_or(""));
  if (!is_from_broker || !key || key->size() > max_death_name || exchange.size() > max_death_name)
    return LastDeath{queue, "", queue};
  return LastDeath{queue, exchange, *key};
}

std::unexpected<Error> move_not_confirmed() {
  return fail(ReplyCode::internal_error,
              "a queue did not confirm in time. No message is lost, but some may be in both "
              "queues. Try again when all queues are available");
}

bool are_transfers_paused(const catalog::Snapshot& catalog) {
  return catalog::transfer_pause(catalog) != nullptr;
}

// Returns false if a backup has paused transfers for 30 seconds.
awaitable<bool> wait_for_backup(Context& context, bool (*must_wait)(const catalog::Snapshot&)) {
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor);
  for (int polls = 0; must_wait(*context.catalog()); ++polls) {
    if (polls == 300) co_return false;
    timer.expires_after(Milliseconds(100));
    co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  co_return true;
}

}  // namespace

MessageMover::MessageMover(Context& context, Plan plan)
    : context_(context), plan_(std::move(plan)), state_(context.state), writer_(context.service()) {
  if (!plan_.is_dry_run) state_->moving.insert(plan_.source.queue);
}

MessageMover::~MessageMover() {
  if (!plan_.is_dry_run) state_->moving.erase(plan_.source.queue);
}

void MessageMover::skip(const std::string& reason) {
  const bool has_room = skipped_.size() < max_skip_reasons || skipped_.contains(reason);
  ++skipped_[has_room ? reason : "There are further reasons."];
}

// The copy has no deduplication key, because its queue may remember the key and drop it.
std::expected<MessageMover::Copy, std::string> MessageMover::copy_of(
    const queue::Delivery& message) const {
  if (message.held.checkout != CheckoutId())
    return std::unexpected("A consumer has the message and has not acknowledged it.");
  const auto properties =
      amqp::scan_properties(message.content.properties).value_or(amqp::PropertyScan());
  Copy copy{&message, plan_.destination.value_or("")};
  queue::Content& content = copy.publish.content = message.content;
  if (!plan_.destination) {
    const auto death = last_death(amqp::headers_of(properties), content.dead_letter);
    if (!death) return std::unexpected("The message has no x-death header that names a queue.");
    copy.destination = death->queue;
    content.exchange = death->exchange;
    content.routing_key = death->routing_key;
    content = queue::own_copy(content);
  }
  const auto catalog = context_.catalog();
  const catalog::QueueInfo* queue = catalog->queue(plan_.vhost, copy.destination);
  if (queue == nullptr)
    return std::unexpected(fmt::format("Queue '{}' does not exist.", copy.destination));
  if (queue->id == plan_.source.queue)
    return std::unexpected("The message is already in the queue that dead-lettered it.");
  if (plan_.allowed_queues && !plan_.allowed_queues->contains(copy.destination))
    return std::unexpected(fmt::format("Queue '{}' is not selected.", copy.destination));
  copy.group = queue->group;
  copy.publish.queues = {queue->id};
  copy.publish.persistent = properties.persistent();
  copy.publish.priority = properties.priority;
  copy.publish.ttl_ms = service::ttl_of(properties).value_or(std::nullopt);
  const queue::Settings settings = catalog::queue_settings(*queue, *catalog->policies());
  if (settings.overflow != queue::Overflow::reject_publish) {
    copy.max_length = settings.max_length;
    copy.max_bytes = settings.max_octets;
  }
  return copy;
}

void MessageMover::count_target(const queue::Delivery& message) {
  const auto copy = copy_of(message);
  if (!copy) return skip(copy.error());
  if (targets_.size() == max_targets && !targets_.contains(copy->destination))
    return skip("There are too many queues to list.");
  Target& target = targets_[copy->destination];
  ++target.messages;
  if (!plan_.destination && !message.content.dead_letter) ++target.unverified;
}

// A full drop-head queue would confirm the copy and drop its oldest message. A full
// reject-publish-dlx queue would dead-letter the copy, although the original stays.
awaitable<Result<bool>> MessageMover::reserve_room(const Copy& copy, Backlogs& backlogs) {
  if (!backlogs.contains(copy.destination)) {
    const auto page = co_await await_value<inspect::Page<inspect::Queue>>([&](auto done) {
      context_.inspector.page(plan_.vhost, {.name = copy.destination}, std::move(done));
    });
    if (page.rows.empty() || !page.rows.front().counted)
      co_return fail(ReplyCode::internal_error,
                     fmt::format("queue '{}' did not report its length. No message is lost. Try "
                                 "again when it is available",
                                 copy.destination));
    backlogs[copy.destination] = {page.rows.front().messages_ready,
                                  page.rows.front().message_bytes};
  }
  Backlog& backlog = backlogs[copy.destination];
  std::uint64_t bytes = backlog.bytes + copy.original->content.body.size();
  for (const queue::BodyPart& part : copy.original->parts)
    bytes += part.size;
  if (backlog.messages >= copy.max_length.value_or(UINT64_MAX) ||
      bytes > copy.max_bytes.value_or(UINT64_MAX))
    co_return false;
  backlog = {backlog.messages + 1, bytes};
  co_return true;
}

awaitable<Result<bool>> MessageMover::upload(Copy& copy) {
  copy.publish.upload = writer_.new_upload();
  for (const queue::BodyPart& part : copy.original->parts) {
    const auto read = co_await read_part(context_, plan_.source.group, part.at);
    if (!read) co_return std::unexpected(read.error());
    if (!*read) co_return false;
    const Bytes& bytes = **read;
    copy.publish.upload_octets += bytes.size();
    writer_.add(copy.group, queue::Part{{},
                                        copy.publish.upload,
                                        {bytes.owner(), {}, {}, {}, bytes.view()},
                                        copy.publish.queues});
    if ((co_await writer_.commit()).front() != queue::OutcomeCode::ok)
      co_return move_not_confirmed();
  }
  co_return true;
}

awaitable<Result<void>> MessageMover::move(std::span<const queue::Delivery> messages) {
  if (plan_.is_dry_run) {
    for (const queue::Delivery& message : messages)
      count_target(message);
    co_return Result<void>();
  }
  std::vector<Copy> copies;
  Backlogs backlogs;
  for (const queue::Delivery& message : messages) {
    auto copy = copy_of(message);
    // Without this check, every attempt would add copies for a transient queue that is unreachable.
    if (copy && (copy->max_length || copy->max_bytes || is_local(copy->group))) {
      const Result<bool> fits = co_await reserve_room(*copy, backlogs);
      if (!fits) co_return std::unexpected(fits.error());
      if (!*fits) copy = std::unexpected(fmt::format("Queue '{}' is full.", copy->destination));
    }
    if (copy && !message.parts.empty()) {
      const Result<bool> uploaded = co_await upload(*copy);
      if (!uploaded) co_return std::unexpected(uploaded.error());
      if (!*uploaded) copy = std::unexpected(message_is_gone);
    }
    if (copy)
      copies.push_back(*std::move(copy));
    else
      skip(copy.error());
  }
  co_return co_await commit(copies);
}

awaitable<Result<void>> MessageMover::commit(const std::vector<Copy>& copies) {
  using Code = queue::OutcomeCode;
  if (!co_await wait_for_backup(context_, are_transfers_paused)) co_return move_not_confirmed();
  for (const Copy& copy : copies)
    writer_.add(copy.group, copy.publish);
  const std::vector<queue::Outcome> outcomes = co_await writer_.commit_with_values();

  Result<void> result;
  queue::Settle removal{.queue = plan_.source.queue};
  for (std::size_t i = 0; i < copies.size(); ++i) {
    if (service::is_stored(outcomes[i]))
      removal.messages.push_back({copies[i].original->held.message, CheckoutId()});
    else if (outcomes[i].code == Code::rejected)
      skip(fmt::format("Queue '{}' is full.", copies[i].destination));
    else if (outcomes[i].code == Code::queue_gone)
      skip(fmt::format("Queue '{}' is deleted.", copies[i].destination));
    else
      result = move_not_confirmed();
  }
  if (removal.messages.empty()) co_return result;
  if (!co_await wait_for_backup(context_, catalog::are_transfers_held))
    co_return move_not_confirmed();
  writer_.add(plan_.source.group, removal);
  if ((co_await writer_.commit()).front() != Code::ok) co_return move_not_confirmed();
  moved_ += removal.messages.size();
  co_return result;
}

}  // namespace warren::http
