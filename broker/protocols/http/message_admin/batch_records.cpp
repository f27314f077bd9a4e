#include "broker/protocols/http/message_admin/batch_records.h"

#include <string>
#include <utility>

#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/messaging/browse_messages.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

boost::asio::awaitable<Result<BatchRecords>> BatchRecords::read(Context& context, GroupId group,
                                                                queue::Delivery batch) {
  BatchRecords records;
  service::StoredRow stored{{*batch.offset, queue::records_in_page(batch), batch.held.message},
                            std::exchange(batch.content, {})};
  const std::vector<queue::BodyPart> parts = std::exchange(batch.parts, {});
  records.batch_ = std::move(batch);
  for (const queue::BodyPart& part : parts) {
    if (part.size == 0) continue;
    auto bytes = co_await read_part(context, group, part.at);
    if (!bytes) co_return std::unexpected(bytes.error());
    if (!*bytes) co_return records;
    stored.parts.push_back(**std::move(bytes));
  }
  const auto service = context.service();
  if (!service || service->is_stopped())
    co_return fail(ReplyCode::internal_error, "this node is not accepting clients");
  const catalog::QueueInfo* stream = service->catalog().queue(records.batch_.queue);
  if (stream == nullptr) co_return records;
  std::string name = stream->name;
  auto messages = co_await await_value<Result<service::BatchMessages>>([&](auto done) {
    service->converter().to_messages(records.batch_.queue, std::move(name), std::move(stored),
                                     std::move(done));
  });
  if (messages)
    records.messages_ = *std::move(messages);
  else
    records.damage_ = std::move(messages.error());
  co_return records;
}

queue::Delivery BatchRecords::at(std::size_t index) const {
  queue::Delivery record = batch_;
  record.content = (*messages_)[index];
  record.offset = offset_at(index);
  record.number = 0;
  return record;
}

}  // namespace warren::http
