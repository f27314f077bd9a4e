#include "broker/service/topology/client_deletion.h"

#include <utility>

#include "broker/catalog/arguments.h"

namespace warren::service {

void delete_queue_for_client(ReactorContext& context, QueueId queue, bool if_unused, bool if_empty,
                             Done<std::uint64_t> done) {
  const catalog::QueueInfo* info = context.catalog().queue(queue);
  if (!if_unused || info == nullptr || !catalog::is_stream(info->arguments) ||
      !context.find_readers)
    return context.definitions().delete_queue(queue, if_unused, if_empty, std::move(done));
  context.find_readers(
      *info, [&context, queue, if_empty, done = std::move(done)](const Result<bool>& is_read) {
        if (!is_read) return done(std::unexpected(is_read.error()));
        if (*is_read) return done(fail(ReplyCode::precondition_failed, "the stream is in use"));
        context.definitions().delete_queue(queue, true, if_empty, done);
      });
}

}  // namespace warren::service
