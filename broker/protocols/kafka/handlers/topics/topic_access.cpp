#include "broker/protocols/kafka/handlers/topics/topic_access.h"

#include <algorithm>
#include <span>
#include <utility>

namespace warren::kafka {

namespace {

// `decisive` settles the result. Without it, an unavailable authorizer leaves the result open.
Verdict combined_verdict(std::span<const Verdict> verdicts, Verdict decisive, Verdict otherwise) {
  if (std::ranges::count(verdicts, decisive) != 0) return decisive;
  return std::ranges::count(verdicts, Verdict::unavailable) != 0 ? Verdict::unavailable : otherwise;
}

}  // namespace

void TopicAccess::add_use(const catalog::Topic& topic, Right right) {
  needs_.push_back({right, topic.first_stream().name});
  items_.push_back({needs_.size()});
}

void TopicAccess::add_unknown(std::string_view name) {
  if (!catalog::is_topic_name(name)) return add_allowed();
  needs_.push_back({Right::any, catalog::partition_name(name, 0)});
  needs_.push_back({Right::any, std::string(name)});
  items_.push_back({needs_.size(), true});
}

void TopicAccess::add_change(const catalog::Topic& topic, std::uint32_t partitions) {
  if (topic.is_super_stream())
    needs_.push_back({Right::configure, topic.name(), auth::Resource::exchange});
  for (const catalog::QueueInfo* stream : topic.streams())
    needs_.push_back({Right::configure, stream->name});
  for (std::uint32_t number = topic.partition_count(); number < partitions; ++number)
    needs_.push_back({Right::configure, catalog::partition_name(topic.name(), number)});
  items_.push_back({needs_.size()});
}

void TopicAccess::add_creation(std::string_view name, std::uint32_t partitions) {
  if (!catalog::is_topic_name(name)) return add_allowed();
  needs_.push_back({Right::configure, std::string(name), auth::Resource::exchange});
  for (std::uint32_t number = 0; number < partitions; ++number)
    needs_.push_back({Right::configure, catalog::partition_name(name, number)});
  items_.push_back({needs_.size()});
}

void TopicAccess::check(ConnectionContext& context,
                        std::function<void(const Verdicts&)> then) const {
  std::vector<Permission> permissions;
  permissions.reserve(needs_.size());
  for (const Need& need : needs_)
    permissions.push_back({need.right, need.name, need.resource});
  auto combine = [items = items_, then = std::move(then)](const Verdicts& of_needs) {
    Verdicts verdicts;
    std::size_t begin = 0;
    for (const Item& item : items) {
      const auto own = std::span(of_needs).subspan(begin, item.end - begin);
      verdicts.push_back(item.needs_only_one
                             ? combined_verdict(own, Verdict::allowed, Verdict::denied)
                             : combined_verdict(own, Verdict::denied, Verdict::allowed));
      begin = item.end;
    }
    then(verdicts);
  };
  check_permissions(context, permissions, std::move(combine));
}

}  // namespace warren::kafka
