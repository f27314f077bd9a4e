// The endpoints from which `warrenctl move_from` reads a stream's committed rows. A page is
//
//   varint   the stable offset, as far as the replica that was read knows
//   rows     each a queue::IndexRecord and its saved content, with the whole body
#include <array>
#include <boost/json/object.hpp>
#include <charconv>
#include <optional>
#include <string>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/restored_cluster.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/backup/backup.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/http/warning.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/records/kafka/batch_head.h"
#include "broker/service/log/log.h"
#include "broker/service/reactor_context.h"
#include "broker/stream_log/batch_header.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

constexpr std::uint32_t row_page_bytes = 2u << 20;
constexpr std::size_t row_page_copies = 3;  // its entries, a joined body, and the response

std::expected<QueueId, Response> stream_to_copy(const Context& context, const Request& request) {
  if (auto refused = refuse_backup(context)) return std::unexpected(*std::move(refused));
  const auto catalog = context.catalog();
  const catalog::QueueInfo* stream = catalog->queue(request.at("vhost"), request.at("queue"));
  if (stream == nullptr || !catalog::is_stream(stream->arguments))
    return std::unexpected(not_found());
  return stream->id;
}

// With `stable`, it answers with 503 while a transaction is open.
awaitable<Response> get_stream_bounds(Context& context, Request request) {
  const auto stream = stream_to_copy(context, request);
  if (!stream) co_return stream.error();
  const auto bounds = co_await await_done<service::LogBounds>([&](Done<service::LogBounds> done) {
    context.service()->log().bounds(*stream, std::move(done));
  });
  if (!bounds) co_return refusal(bounds.error());
  if (request.query_value("stable") && bounds->unstable > 0)
    co_return refusal({ReplyCode::internal_error, "a transaction is still open in the stream"});
  co_return Response{200, boost::json::object{{"first", bounds->first.value},
                                              {"end", bounds->end.value},
                                              {"stable", bounds->stable().value}}};
}

awaitable<std::expected<std::string, Response>> joined_body(Context& context, GroupId group,
                                                            const service::LogItem& item) {
  using Part = std::optional<queue::Content>;
  std::string body;
  body.reserve(item.row.size);
  for (const queue::BodyPart& place : item.parts) {
    if (auto refused = refuse_backup(context)) co_return std::unexpected(*std::move(refused));
    const auto part = co_await await_done<Part>([&](Done<Part> done) {
      context.service()->log().read_part(group, place.at, std::move(done));
    });
    if (!part) co_return std::unexpected(refusal(part.error()));
    if (!*part)
      co_return std::unexpected(
          refusal({ReplyCode::internal_error, "a message was removed while it was read"}));
    body += (*part)->body;
  }
  body += item.content.body;
  co_return body;
}

// A copy gets no markers, so a committed batch becomes an ordinary one.
void encode_without_transaction(ByteWriter& out, queue::Content content) {
  using records::kafka::BatchHead;
  auto header = stream_log::BatchHeader::decode(content.native);
  auto head = header && header->is_transactional ? BatchHead::decode(content.body) : std::nullopt;
  if (!head) return queue::encode_saved_content(out, content);
  head->attributes &= static_cast<std::uint16_t>(~BatchHead::transactional_bit);
  head->producer_id = head->base_sequence = head->producer_epoch = -1;
  std::string body(content.body);
  records::kafka::replace_head(body, *head);
  header->checksum = head->checksum;
  header->is_transactional = header->is_resuming = false;
  header->sequence.reset();
  header->truncated_at = 0;
  const std::string native = header->encode();
  content.native = native;
  content.body = body;
  queue::encode_saved_content(out, content);
}

awaitable<Response> get_stream_rows(Context& context, Request request) {
  const std::string text = request.query_value("from").value_or("");
  std::uint64_t from = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), from);
  if (error != std::errc() || end != text.data() + text.size())
    co_return bad_request("from must be an offset");
  if (auto refused = co_await reserve(request, row_page_copies * row_page_bytes))
    co_return *std::move(refused);
  const auto stream = stream_to_copy(context, request);
  if (!stream) co_return stream.error();
  const service::LogRead read{.stream = *stream,
                              .from = Ordinal(from),
                              .max_bytes = row_page_bytes,
                              .waits = false,
                              .obeys_pause = false};
  const auto page = co_await await_done<service::LogPage>(
      [&](Done<service::LogPage> done) { context.service()->log().read(read, std::move(done)); });
  if (!page) co_return refusal(page.error());
  ByteWriter out;
  out.varint(page->stable().value);
  const Standstills standstills = catalog::standstills(*context.catalog());
  for (const service::LogItem& item : page->items) {
    queue::Content content = item.content;
    std::expected<std::string, Response> body;
    if (!item.parts.empty()) {
      if (item.row.size > row_page_bytes)
        if (auto refused = co_await reserve(request, row_page_copies * item.row.size))
          co_return *std::move(refused);
      body = co_await joined_body(context, page->group, item);
      if (!body) co_return body.error();
      content.body = *body;
    }
    // The destination's retention counts from this time, which no producer may choose.
    const bool has_own_time = format_of(content.native) == NativeFormat::record_batch;
    const queue::IndexRecord record{
        .kind = queue::IndexRecord::Kind::in_stream,
        .number = item.row.offset.value,
        .time = has_own_time ? standstills.to_wall(item.row.arrived).value : item.row.timestamp_ms,
        .records = item.row.records};
    record.encode(out);
    encode_without_transaction(out, content);
  }
  Response response;
  response.headers.emplace_back("Content-Type", "application/octet-stream");
  response.text = out.take();
  co_return response;
}

}  // namespace

std::span<const Route> stream_row_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/backup/streams/:vhost/:queue/bounds", get_stream_bounds,
       Access::administrator},
      {"GET", "warren/backup/streams/:vhost/:queue/rows", get_stream_rows, Access::administrator,
       Quorum::needed_to_read},
  });
  return routes;
}

}  // namespace warren::http
