// The endpoints with which `warrenctl restore` keeps Kafka's clients away from the topics that it
// writes, and raises their leader epochs. docs/internals/decisions/0063-leader-epochs.md.
#include "broker/protocols/http/backup/restore_topics.h"

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/arguments.h"
#include "broker/catalog/backup_parameters.h"
#include "broker/catalog/topics/leader_epochs.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/catalog/topics/write_locks.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/backup/backup.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/warning.h"
#include "broker/protocols/kafka/coordinator/epoch_starts.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t max_epoch_request_bytes = 2u << 20;
constexpr char leaderless_partition[] = "a partition of the topic has no leader";

std::expected<json::object, Response> epoch_request_of(const Context& context,
                                                       const Request& request) {
  if (auto refused = refuse_backup(context)) return std::unexpected(*std::move(refused));
  if (request.body.size() > max_epoch_request_bytes)
    return std::unexpected(bad_request("the request names too many streams"));
  return members_of(request);
}

std::uint32_t epoch_number_at(json_util::ObjectView row, const char* member) {
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(json_util::integer_at(row, member), 0, INT32_MAX));
}

// The body has "names", each with a vhost and a name. "saved_epoch" begins a new epoch. "writable"
// has the streams that may take new messages. All of them may until a request has that member.
awaitable<Response> lock_for_restore(Context& context, Request request) {
  const auto body = epoch_request_of(context, request);
  if (!body) co_return body.error();
  catalog::LockForRestore command{.saved_epoch = epoch_number_at(*body, "saved_epoch")};
  if (body->contains("saved_epoch")) command.time = Stamp(runtime::wall_ms_now());
  const std::string journal = catalog::restore_journal_prefix + request.at("key");
  for (const json::value& row : json_util::items_at(*body, "names"))
    command.locks.push_back(
        {json_util::text_at(row, "vhost"), json_util::text_at(row, "name"), journal});
  if (body->contains("writable")) command.locks.push_back(catalog::permit_promise(journal));
  const auto now = context.catalog();
  for (const json::value& row : json_util::items_at(*body, "writable"))
    if (const catalog::QueueInfo* stream =
            now->queue(json_util::text_at(row, "vhost"), json_util::text_at(row, "name")))
      command.locks.push_back(catalog::write_permit(stream->id, journal));
  co_return co_await answer_change(context, request, std::move(command));
}

// An epoch that clients have seen then lies in the past, and no other cluster can choose it again.
awaitable<void> outwait_epoch(std::uint32_t epoch) {
  constexpr std::uint64_t longest_wait_ms = 5000;  // beyond this, some clock was wrong
  const std::uint64_t over_ms = (catalog::epoch_origin_seconds + epoch + 1) * 1000;
  const std::uint64_t left_ms = over_ms - std::min(over_ms, runtime::wall_ms_now());
  if (left_ms > longest_wait_ms) co_return;
  boost::asio::steady_timer timer(co_await boost::asio::this_coro::executor, Milliseconds(left_ms));
  co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
}

// The body has the restore's "started_ms", and "names", each also with its "leader_epochs".
awaitable<Response> start_restored_epochs(Context& context, Request request) {
  const auto body = epoch_request_of(context, request);
  if (!body) co_return body.error();
  co_await outwait_epoch(context.catalog()->topics().epochs.latest);
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto node = context.service();
  const Stamp time(json_util::count_at(*body, "started_ms").value_or(0));
  std::vector<kafka::TruncatedStream> streams;
  for (const json::value& row : json_util::items_at(*body, "names")) {
    const catalog::QueueInfo* stream =
        node->catalog().queue(json_util::text_at(row, "vhost"), json_util::text_at(row, "name"));
    if (stream == nullptr || !catalog::is_stream(stream->arguments)) continue;
    if (!catalog::is_being_restored(node->catalog(), stream->vhost, stream->name))
      co_return bad_request("the restore was abandoned, or a later one has written to its streams");
    std::vector<catalog::EpochStart> saved;
    for (const json::value& start : json_util::items_at(row, "leader_epochs"))
      saved.push_back({epoch_number_at(start, "epoch"),
                       Ordinal(json_util::count_at(start, "offset").value_or(0))});
    streams.push_back({{stream->id, time}, std::move(saved)});
  }
  // The starter's callback owns it, and is released when it has run.
  co_return co_await answer_when_done([&](const Done<void>& done) {
    const auto starter = std::make_shared<std::optional<kafka::EpochStarter>>();
    starter->emplace(kafka::CoordinatorPorts{node->reactor(), node->groups(), node->definitions()},
                     node->log(), std::move(streams),
                     [starter, done](const Result<void>& result) { done(result); });
  });
}

// A transaction that was prepared before the locks cannot be refused. warrenctl repeats a request
// that gets this refusal.
awaitable<std::optional<Response>> refuse_until_committed(Context& context, GroupId group,
                                                          std::set<QueueId> streams) {
  const queue::BackupRead read{queue::BackupRead::What::awaiting_commits};
  const auto reply =
      co_await await_done<std::optional<Bytes>>([&](Done<std::optional<Bytes>> done) {
        context.read_for_backup(group, Bytes(read.encode()), std::move(done));
      });
  const auto page = reply && *reply ? queue::BackupPage::decode((*reply)->view()) : std::nullopt;
  if (!page) co_return refusal({ReplyCode::internal_error, leaderless_partition});
  for (ByteReader in(page->data); in.ok() && !in.at_end();)
    if (streams.contains(QueueId(in.varint())))
      co_return refusal({ReplyCode::internal_error,
                         "an AMQP or STOMP transaction that writes to the topic is still being "
                         "committed: check warrenctl diagnose"});
  co_return std::nullopt;
}

// A DropUpload follows the locks in each group, so that all earlier writes are applied, and later
// leaders need a catalog that has the locks.
awaitable<Response> stop_writes_to_topic(Context& context, Request request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto now = context.catalog();
  const auto topic = locked_topic(*now, request);
  if (!topic) co_return topic.error();
  const std::string journal =
      now->topics().epochs.locks.find({topic->vhost(), topic->name()})->journal;
  catalog::LockForRestore command;
  std::set<QueueId> streams;
  for (const catalog::QueueInfo* stream : topic->streams()) {
    command.locks.push_back(catalog::write_lock(stream->id, journal));
    streams.insert(stream->id);
  }
  const Response locked = co_await answer_change(context, request, std::move(command));
  if (locked.status >= 300) co_return locked;
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto with_locks = context.catalog();  // a stream may have moved meanwhile
  std::set<GroupId> groups;
  for (const QueueId id : streams)
    if (const catalog::QueueInfo* stream = with_locks->queue(id)) groups.insert(stream->group);
  GroupWriter writer(context.service());
  for (const GroupId group : groups)
    writer.add(group, queue::DropUpload{{}, writer.new_upload()});
  const std::vector<queue::OutcomeCode> outcomes = co_await writer.commit();
  writer.close();
  for (const queue::OutcomeCode outcome : outcomes)
    if (outcome != queue::OutcomeCode::ok)
      co_return refusal({ReplyCode::internal_error, leaderless_partition});
  for (const GroupId group : groups)
    if (auto refused = co_await refuse_until_committed(context, group, streams))
      co_return *std::move(refused);
  co_return locked;
}

// It names the topic by its id, so that a repeated request cannot delete the restored one.
awaitable<Response> delete_replaced_topic(Context& context, Request request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto now = context.catalog();
  const auto topic = locked_topic(*now, request);
  if (!topic) co_return topic.error();
  const auto streams = static_cast<std::uint32_t>(topic->streams().size());
  co_return co_await answer_change(
      context, request, catalog::DeleteTopic{topic->vhost(), topic->name(), topic->id(), streams});
}

}  // namespace

std::expected<catalog::Topic, Response> locked_topic(const catalog::Snapshot& catalog,
                                                     const Request& request) {
  const auto id = catalog::parse_topic_id(request.at("id"));
  const auto topic = id ? catalog::find_topic(catalog, request.at("vhost"), *id) : std::nullopt;
  if (!topic) return std::unexpected(not_found());
  if (!catalog::is_being_restored(catalog, topic->vhost(), topic->name()))
    return std::unexpected(bad_request("no restore has locked this topic"));
  return *topic;
}

std::span<const Route> restore_topic_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "warren/backup/restore/journals/:key/locks", lock_for_restore,
       Access::administrator},
      {"POST", "warren/backup/restore/epochs", start_restored_epochs, Access::administrator},
      {"DELETE", "warren/backup/restore/topics/:vhost/:id/writes", stop_writes_to_topic,
       Access::administrator},
      {"DELETE", "warren/backup/restore/topics/:vhost/:id", delete_replaced_topic,
       Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
