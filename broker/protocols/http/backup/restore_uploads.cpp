#include "broker/protocols/http/backup/restore_uploads.h"

#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <utility>

#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/runtime/spawn.h"

namespace warren::http {

namespace {

constexpr std::chrono::minutes upload_idle_limit{2};  // twice the default timeout of warrenctl

// An upload whose message has arrived is gone, and dropping it does nothing.
boost::asio::awaitable<void> drop_restore_upload(std::shared_ptr<service::ReactorContext> service,
                                                 GroupId group, queue::UploadId upload) {
  if (service->is_stopped()) co_return;
  GroupWriter writer(std::move(service));
  writer.add(group, queue::DropUpload{{}, upload});
  co_await writer.commit();
  writer.close();
}

}  // namespace

void drop_upload_when_idle(Context& context, GroupId group, queue::UploadId upload) {
  const auto serving = context.service();
  const auto timer =
      std::make_shared<boost::asio::steady_timer>(serving->io_reactor().io(), upload_idle_limit);
  timer->async_wait([timer, group, upload,
                     requests = ++context.state->restore_uploads[upload.value],
                     weak_state = std::weak_ptr(context.state),
                     weak_service = std::weak_ptr(serving)](const boost::system::error_code&) {
    const auto state = weak_state.lock();
    const auto service = weak_service.lock();
    if (!state || !service) return;
    const auto known = state->restore_uploads.find(upload.value);
    if (known == state->restore_uploads.end() || known->second != requests) return;
    state->restore_uploads.erase(known);
    runtime::spawn(service->io_reactor(), "restore", drop_restore_upload(service, group, upload));
  });
}

}  // namespace warren::http
