// The endpoint behind `warrenctl restore`: writes records of a backup to queues, without routing.
// 503 means that nothing was written and the request can be repeated. After 500, a part of it may
// have been written. With `?id=`, the id of a resumable restore, each item is followed by its index
// (queue::RestorePosition), and 409 means that a later restore has written to one of the queues.
// With `&copy=`, the items are a migration's rows, and their indexes are offsets.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/object.hpp>
#include <charconv>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/base/mqtt_slice.h"
#include "broker/catalog/failed_groups.h"
#include "broker/catalog/levels.h"
#include "broker/catalog/policy/cache_size.h"
#include "broker/catalog/policy/queue_settings.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/backup/backup.h"
#include "broker/protocols/http/backup/restore_uploads.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/warning.h"
#include "broker/protocols/mqtt/codec/properties.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/records/batch_builder.h"
#include "broker/records/entries.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/message.h"
#include "broker/service/publish/prepared.h"
#include "broker/service/retained/store_access.h"
#include "broker/stream_log/batch_header.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;
using RecordKind = queue::IndexRecord::Kind;

constexpr std::uint64_t max_restored_number = std::uint64_t{1} << 48;  // of times and offsets
// No TTL and no delay of a retry is longer. The leader's timers overflow after 292 years.
constexpr std::uint64_t max_restored_wait_ms = 315'360'000'000;
// Leaves room for further deliveries, because the counts wrap around at 2^32.
constexpr std::uint64_t max_restored_returns = INT32_MAX;
constexpr std::size_t max_restore_request = 16u << 20;
constexpr std::size_t restored_part_bytes = 1u << 20;

struct RestoredOffset {
  GroupId group;
  QueueId queue;
  queue::OffsetReset reset;
};

struct RestoredBatch {
  std::string_view stream;
  std::uint64_t offset = 0;
  queue::Content end;
  std::vector<Bytes> parts;
};

struct RestoreWork {
  std::vector<std::pair<GroupId, queue::ClientCommand>> commands;
  std::vector<RestoredOffset> offsets;
  std::map<queue::UploadId, GroupId> uploads;  // to which it adds parts
  std::map<queue::UploadId, std::vector<Bytes>> parts;
  std::vector<RestoredBatch> whole_batches;  // those without a part in an earlier request
  std::uint64_t now = runtime::wall_ms_now();
  std::uint64_t skipped = 0;                          // messages whose queue does not exist
  std::set<std::string> missing_stores;               // vhosts that need a retained store
  std::set<const catalog::QueueInfo*> batch_targets;  // valid only in restore_work_of()
  std::string refusal;                                // why its records cannot be stored
  catalog::Level level;
};

// No channel has a key this high, so the upload outlives the request that began it.
queue::UploadId restore_upload(const queue::RestoreItem& item) {
  return queue::UploadId(item.upload | std::uint64_t{1} << 63);
}

void set_saved_state(queue::Publish& publish, const queue::IndexRecord& record, std::uint64_t now) {
  using queue::RestoredAs;
  const auto until = [now](std::uint64_t time) { return time - std::min(time, now); };
  const auto age_of = [now](std::uint64_t time) { return now > time ? now - time : 1; };
  queue::RestoredState& state = publish.restored;
  state.as = record.kind == RecordKind::redelivered ? RestoredAs::redelivered : RestoredAs::ready;
  if (record.kind == RecordKind::in_stream) {
    state = {record.number, now - std::min(now, record.time), 0, 0, RestoredAs::in_stream};
  } else if (record.kind == RecordKind::dead_letter) {
    state = {record.number, 0, 0, 0, RestoredAs::dead_letter};
  } else if (record.kind == RecordKind::delayed) {
    publish.delay_ms = until(record.time);
    if (publish.delay_ms == 0) state.number = age_of(record.time);
  } else if (record.kind == RecordKind::prepared) {
    publish.delay_ms = record.delay_ms;
    publish.preparation = {
        {record.key_high, record.key_low},
        static_cast<std::uint32_t>(std::clamp<std::uint64_t>(until(record.time), 1, UINT32_MAX)),
        queue::PrepareStep::prepare,
        record.number > 0};
  } else {
    if (record.number != 0) state.number = age_of(record.number);
    state.duration_ms = std::min(until(record.time), max_restored_wait_ms);
    state.returns = static_cast<std::uint32_t>(std::min(record.returns, max_restored_returns));
    state.failures = static_cast<std::uint32_t>(std::min(record.failures, max_restored_returns));
    if (record.expires != 0) publish.ttl_ms = std::min(until(record.expires), max_restored_wait_ms);
  }
}

// A migration sends a batch in one piece, whatever its size.
void split_large_body(RestoreWork& work, queue::Publish& publish, const queue::RestoreItem& item,
                      GroupId group) {
  std::string_view& body = publish.content.body;
  for (; body.size() > restored_part_bytes; body.remove_prefix(restored_part_bytes)) {
    publish.upload = restore_upload(item);
    publish.upload_octets += restored_part_bytes;
    const queue::Content part{.owner = publish.content.owner,
                              .body = body.substr(0, restored_part_bytes)};
    work.commands.emplace_back(group, queue::Part{{}, publish.upload, part});
    work.uploads[publish.upload] = group;
  }
}

void name_parts(queue::Publish& publish, const queue::RestoreItem& item) {
  if (!item.record.parts.empty()) publish.upload = restore_upload(item);
  for (const queue::BodyPart& part : item.record.parts)
    publish.upload_octets += part.size;
}

// Returns why the queue cannot store a batch, or nothing.
std::string batch_refusal(const catalog::Snapshot& catalog, const catalog::QueueInfo& target) {
  const queue::Settings settings = catalog::queue_settings(target, *catalog.policies());
  if (settings.stream && settings.stream->compaction_key.empty() && !settings.stream->max_messages)
    return "";
  return fmt::format("queue '{}' cannot store batches: it is not a stream without x-compaction-key",
                     target.name);
}

// Returns false if the batch's header is malformed. check_restored_batches() reads its records.
bool add_restored_batch(RestoreWork& work, const queue::RestoreItem& item,
                        const catalog::QueueInfo& target, const queue::Content& content,
                        queue::RestorePosition position) {
  const queue::IndexRecord& record = item.record;
  const auto header = stream_log::BatchHeader::decode(content.native);
  if (!header || record.kind != RecordKind::in_stream || record.records > header->records ||
      header->records > records::max_row_offsets)
    return false;
  // Only stream entries can begin with duplicates, and each batch of them must fit into a chunk.
  if (header->format == NativeFormat::stream_entries ? header->records > records::max_batch_records
                                                     : header->records != record.records)
    return false;
  const bool is_aborted = record.row_kind == stream_log::RowKind::aborted;
  if (header->is_marker() != (record.row_kind == stream_log::RowKind::marker) ||
      (is_aborted && !header->is_transactional))
    return false;
  queue::Publish publish;
  publish.content = content;
  publish.queues = {target.id};
  publish.persistent = true;
  publish.restored = {.number = std::min(record.number, max_restored_number),
                      .duration_ms = work.now - std::min(work.now, record.time),
                      .returns = header->records - record.records,
                      .failures = is_aborted ? 1u : 0u,
                      .as = queue::RestoredAs::in_stream,
                      .position = position};
  name_parts(publish, item);
  if (item.upload != 0) split_large_body(work, publish, item, target.group);
  work.commands.emplace_back(target.group, std::move(publish));
  work.batch_targets.insert(&target);
  std::vector<Bytes> parts = std::exchange(work.parts[restore_upload(item)], {});
  if (parts.size() == record.parts.size())
    work.whole_batches.push_back({item.name, record.number, content, std::move(parts)});
  return true;
}

// Readers cannot pass a damaged batch. Blocking.
Result<void> check_restored_batches(std::span<const RestoredBatch> batches) {
  for (const RestoredBatch& batch : batches) {
    const queue::Content whole = service::whole_content(batch.end, batch.parts);
    if (const Result<void> intact = records::check_batch(whole.native, whole.body); !intact)
      return fail(ReplyCode::precondition_failed,
                  fmt::format("the batch at offset {} of stream '{}' is damaged: {}", batch.offset,
                              batch.stream, intact.error().text));
  }
  return {};
}

// MQTT subscribers get the topic and the properties as they are stored.
bool has_invalid_mqtt_fields(const queue::Content& content) {
  const std::optional<MqttSlice> slice = read_mqtt_slice(content.native);
  return slice && !(mqtt::is_mqtt_string(slice->topic) && mqtt::is_publishable(slice->topic) &&
                    mqtt::is_forwardable(slice->properties));
}

// Returns false if the item is malformed.
bool add_restore_item(RestoreWork& work, const queue::RestoreItem& item,
                      const catalog::QueueInfo& target, const Bytes& body,
                      queue::RestorePosition position) {
  queue::IndexRecord record = item.record;
  // Clients choose these values, so one that is out of range must not fail the restore.
  for (std::uint64_t* number : {&record.number, &record.time, &record.expires, &record.delay_ms})
    *number = std::min(*number, max_restored_number);
  if (record.kind == RecordKind::consumer_offset) {
    work.offsets.push_back(
        {target.group,
         target.id,
         {std::string(record.text), {queue::StreamPoint::offset, record.number}}});
    return record.text.size() <= UINT8_MAX;
  }
  auto content = queue::decode_saved_content(item.content);
  if (!content) return false;
  content->owner = body.owner();
  if (record.kind == RecordKind::body_part) {
    work.commands.emplace_back(target.group, queue::Part{{}, restore_upload(item), *content});
    work.uploads[restore_upload(item)] = target.group;
    work.parts[restore_upload(item)].emplace_back(content->owner, content->body);
    return !content->body.empty();
  }
  if (content->is_batch()) return add_restored_batch(work, item, target, *content, position);
  const auto properties = amqp::scan_properties(content->properties);
  if (!properties || record.messages() != 1 || has_invalid_mqtt_fields(*content)) return false;
  queue::Publish publish;
  publish.content = service::with_annotations(*std::move(content), record.text);
  publish.queues = {target.id};
  publish.persistent = properties->persistent();
  publish.priority = properties->priority;
  publish.ttl_ms = service::ttl_of(*properties).value_or(std::nullopt);
  // A window has counted the key of any other message, and is restored with the queue's state.
  if (record.kind == RecordKind::prepared || catalog::keys_end_with_messages(target, work.level))
    publish.duplicate = service::duplicate_key_of(*properties);
  name_parts(publish, item);
  set_saved_state(publish, record, work.now);
  if (publish.preparation)
    publish.preparation.is_kept = service::stays_until_decided(*properties, work.level);
  publish.restored.position = position;
  work.commands.emplace_back(target.group, std::move(publish));
  return true;
}

const catalog::QueueInfo* restore_target(const catalog::Snapshot& catalog,
                                         const queue::RestoreItem& item) {
  if (!item.is_hidden) return catalog.queue(item.vhost, item.name);
  if (item.name.empty()) return catalog.retained_store(item.vhost);
  const catalog::ExchangeInfo* exchange = catalog.exchange(item.vhost, item.name);
  return exchange != nullptr ? catalog.queue(exchange->history) : nullptr;
}

// Returns an empty text unless the queue's group has failed.
std::string failed_target_refusal(const catalog::Snapshot& catalog,
                                  const catalog::QueueInfo& target) {
  if (!catalog::has_failure_mark(catalog.parameters(), target.group)) return "";
  return fmt::format("queue '{}' in vhost '{}' cannot be filled: {}", target.name, target.vhost,
                     catalog::failed_group_error(target.group).text);
}

// Release 0.4 aborts on a single message that retention drops in the step that stores it, or
// leaks its parts: see queue::Intake::enqueue_large(). With this age, it expires a moment later.
void limit_ages(RestoreWork& work, const catalog::Snapshot& catalog) {
  QueueId id;
  std::optional<queue::Retention> retention;
  const Standstills standstills = catalog::standstills(catalog);
  for (auto& [group, command] : work.commands) {
    auto* const publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr || publish->restored.as != queue::RestoredAs::in_stream ||
        publish->content.is_batch())
      continue;
    if (publish->queues.front() != id) {
      id = publish->queues.front();
      retention = catalog::queue_settings(*catalog.queue(id), *catalog.policies()).stream;
    }
    std::uint64_t& age_ms = publish->restored.duration_ms;
    // A stream without a log stores only the group's time, which omits the standstills.
    if (retention && (!retention->compaction_key.empty() || retention->max_messages))
      age_ms = standstills.to_group(Stamp(work.now)).value -
               standstills.to_group(Stamp(work.now - age_ms)).value;
    if (retention && retention->may_become_empty)
      age_ms = std::min(age_ms, retention->max_age_ms.value_or(age_ms));
  }
}

std::optional<RestoreWork> restore_work_of(const catalog::Snapshot& catalog, const Bytes& body,
                                           std::uint64_t id) {
  if (body.size() > max_restore_request) return std::nullopt;
  RestoreWork work;
  work.level = catalog.level();
  ByteReader in(body.view());
  const catalog::QueueInfo* previous = nullptr;
  for (std::size_t count = 0; !in.at_end(); ++count) {
    const auto item = queue::RestoreItem::decode(in);
    const queue::RestorePosition position{id, id != 0 ? in.varint() : 0};
    if (!item || !in.ok() || count == queue::RestoreItem::max_per_request) return std::nullopt;
    const catalog::QueueInfo* target = restore_target(catalog, *item);
    if (target == nullptr && item->is_hidden && item->name.empty() &&
        catalog.vhost_exists(item->vhost))
      work.missing_stores.emplace(item->vhost);
    if (target != nullptr && std::exchange(previous, target) != target && work.refusal.empty())
      work.refusal = failed_target_refusal(catalog, *target);
    if (target == nullptr)
      work.skipped += item->record.messages();
    else if (!add_restore_item(work, *item, *target, body, position))
      return std::nullopt;
  }
  for (const catalog::QueueInfo* target : std::exchange(work.batch_targets, {}))
    if (work.refusal.empty()) work.refusal = batch_refusal(catalog, *target);
  limit_ages(work, catalog);
  return work;
}

// Returns 0 if the request has none.
std::expected<std::uint64_t, Response> restore_id_of(const Context& context,
                                                     const Request& request) {
  if (auto refused = refuse_backup(context)) return std::unexpected(*std::move(refused));
  const std::optional<std::string> text = request.query_value("id");
  if (!text) return 0;
  std::uint64_t id = 0;
  const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), id);
  if (error != std::errc() || end != text->data() + text->size() || id == 0)
    return std::unexpected(bad_request("id must be a number above 0"));
  return id;
}

// Returns the refusal, if any. See queue::Intake::enqueue_copy().
std::optional<Response> apply_copy_mode(RestoreWork& work, const Request& request) {
  using enum queue::RestoredAs;
  const std::optional<std::string> mode = request.query_value("copy");
  if (!mode) return std::nullopt;
  if (mode != "in_place" && mode != "to_end" && mode != "end")
    return bad_request("copy must be in_place, to_end or end");
  for (auto& [group, command] : work.commands) {
    auto* const publish = std::get_if<queue::Publish>(&command);
    if (publish == nullptr) continue;
    queue::RestoredState& state = publish->restored;
    if (!state.position || state.as != in_stream || (mode == "end" && publish->upload))
      return bad_request("a copy needs an id, and consists of a stream's rows");
    state.as = mode == "end" ? end_of_copy : mode == "to_end" ? copied_to_end : copied_in_place;
  }
  return std::nullopt;
}

Response superseded_restore() {
  return error_response(409, "superseded", queue::superseded_restore_reason);
}

Response unconfirmed_restore() {
  return error_response(500, "not_confirmed", "a queue did not confirm a message");
}

// Counts the messages whose queue is gone.
std::optional<Response> refuse_outcomes(RestoreWork& work,
                                        std::span<const queue::OutcomeCode> outcomes) {
  using enum queue::OutcomeCode;
  for (const queue::OutcomeCode outcome : outcomes) {
    if (outcome == ok) continue;
    if (outcome == in_use) return superseded_restore();
    if (outcome != queue_gone) return unconfirmed_restore();
    ++work.skipped;
  }
  return std::nullopt;
}

// The body lists queues as [vhost, name, is_hidden]. The answer has the index that each expects
// next, or null if it does not exist. It comes from the log, so it includes all that was stored.
awaitable<Response> find_restore_positions(Context& context, Request request) {
  const auto id = restore_id_of(context, request);
  if (!id) co_return id.error();
  const auto body = parse_json(request.body);
  const auto is_queue = [](const boost::json::value& row) {
    const boost::json::array& parts = json_util::items_of(row);
    return parts.size() == 3 && parts[0].is_string() && parts[1].is_string() && parts[2].is_bool();
  };
  if (*id == 0 || !body || !body->is_array() || !std::ranges::all_of(body->get_array(), is_queue) ||
      body->get_array().size() > queue::RestoreItem::max_per_request)
    co_return bad_request("malformed request");
  const auto catalog = context.catalog();
  GroupWriter writer(context.service());
  boost::json::array indexes;
  std::vector<std::size_t> asked;
  for (const boost::json::value& row : body->get_array()) {
    const queue::RestoreItem item{row.at(0).get_string().subview(),
                                  row.at(1).get_string().subview(), row.at(2).get_bool()};
    indexes.emplace_back(nullptr);
    const catalog::QueueInfo* target = restore_target(*catalog, item);
    if (target == nullptr) continue;
    if (const std::string why = failed_target_refusal(*catalog, *target); !why.empty())
      co_return bad_request(why);
    queue::Publish query;
    query.queues = {target->id};
    query.restored = {.as = queue::RestoredAs::ready,
                      .position = {*id, queue::RestorePosition::query_index}};
    writer.add(target->group, std::move(query));
    asked.push_back(indexes.size() - 1);
  }
  const std::vector<queue::Outcome> outcomes = co_await writer.commit_with_values();
  writer.close();
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (outcomes[i].code == queue::OutcomeCode::in_use) co_return superseded_restore();
    if (outcomes[i].code == queue::OutcomeCode::rejected)
      indexes[asked[i]] = outcomes[i].value;
    else if (outcomes[i].code != queue::OutcomeCode::queue_gone)
      co_return refusal({ReplyCode::internal_error, "a queue's leader does not answer"});
  }
  co_return Response{200, std::move(indexes)};
}

awaitable<Response> restore_records(Context& context, Request request) {
  const auto id = restore_id_of(context, request);
  if (!id) co_return id.error();
  const auto service = context.service();
  if (!service->alarm().empty())
    co_return refusal({ReplyCode::internal_error, "a node is " + service->alarm()});
  const Bytes body(std::move(request.body));
  auto work = restore_work_of(*context.catalog(), body, *id);
  if (work && !work->missing_stores.empty()) {
    for (const std::string& vhost : work->missing_stores) {
      const Result<void> declared = co_await await_done<void>([&](Done<void> done) {
        service::declare_retained_store(service->definitions(), vhost, std::move(done));
      });
      if (!declared) co_return refusal(declared.error());
    }
    work = restore_work_of(service->catalog(), body, *id);
  }
  if (!work) co_return bad_request("malformed records");
  if (!work->refusal.empty()) co_return bad_request(work->refusal);
  if (auto refused = apply_copy_mode(*work, request)) co_return *std::move(refused);
  if (!work->whole_batches.empty()) {
    const Result<void> intact =
        co_await aside(context, [&] { return check_restored_batches(work->whole_batches); });
    if (!intact) co_return bad_request(intact.error().text);
  }
  for (const auto& [upload, group] : work->uploads)
    drop_upload_when_idle(context, group, upload);
  GroupWriter writer(service);
  for (auto& [group, command] : work->commands)
    writer.add(group, std::move(command));
  const std::vector<queue::OutcomeCode> outcomes = co_await writer.commit();
  writer.close();
  if (auto refused = refuse_outcomes(*work, outcomes)) co_return *std::move(refused);
  for (const RestoredOffset& offset : work->offsets) {
    const auto stored =
        co_await await_done<queue::ReaderOffsets>([&](Done<queue::ReaderOffsets> done) {
          context.offsets(offset.group, offset.queue, offset.reset, std::move(done));
        });
    if (!stored)
      co_return error_response(500, "not_confirmed",
                               fmt::format("the offset of consumer '{}' was not stored: {}",
                                           offset.reset.consumer, stored.error().text));
  }
  co_return Response{200, boost::json::object{{"skipped", work->skipped}}};
}

}  // namespace

std::span<const Route> restore_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "warren/backup/restore", restore_records, Access::administrator},
      {"POST", "warren/backup/restore/positions", find_restore_positions, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
