#include "broker/protocols/http/readable_queue.h"

#include <fmt/format.h>

#include <string>

#include "broker/base/pattern.h"
#include "broker/catalog/arguments.h"

namespace warren::http {

std::expected<QueuePlace, Response> readable_queue(const Definitions& definitions,
                                                   const Request& request) {
  const auto catalog = definitions.catalog();
  const std::string vhost = request.at("vhost"), name = request.at("queue");
  if (!catalog || !catalog->vhost_exists(vhost)) return std::unexpected(not_found());
  const catalog::PermissionInfo* permission = catalog->permission(request.login.user, vhost);
  const bool is_the_node = request.login.user.empty();
  if (permission == nullptr && !is_the_node)
    return std::unexpected(not_authorised("User not authorised to access virtual host"));
  const std::string may_read = is_the_node ? ".*" : permission->read;
  if (!Pattern::compile_or_nothing(may_read.empty() ? "^$" : may_read).found_in(name))
    return std::unexpected(not_authorised(fmt::format("read access to queue '{}' refused", name)));
  const catalog::QueueInfo* queue = catalog->queue(vhost, name);
  if (queue == nullptr) return std::unexpected(not_found());
  if (queue->exclusive)
    return std::unexpected(
        bad_request(fmt::format("queue '{}' is exclusive to the connection that made it", name)));
  return QueuePlace{queue->group, queue->id, catalog::is_stream(queue->arguments)};
}

}  // namespace warren::http
