#include "broker/protocols/kafka/monitoring/reader_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/kafka/coordinator/group_admin.h"
#include "broker/protocols/kafka/groups/consumer_protocol.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"

namespace warren::kafka {

namespace {

struct SearchedPartition {
  QueueId stream;
  std::string topic;
  std::int32_t number = 0;

  bool is_assigned_to(const MemberDescription& member) const {
    const auto topics = assigned_topics(member.assignment);
    return topics && std::ranges::any_of(*topics, [this](const AssignedTopic& one) {
             return one.topic == topic && std::ranges::count(one.partitions, number) != 0;
           });
  }

  // During a rebalance a partition may have no owner, so the offsets count too.
  bool is_read_by(const GroupDescription& group) const {
    if (group.member_count == 0 || group.protocol_type != consumer_protocol_type) return false;
    if (group.state != GroupState::stable &&
        std::ranges::count(group.offsets, stream, &CommittedOffset::stream) != 0)
      return true;
    return std::ranges::any_of(group.members,
                               [this](const auto& member) { return is_assigned_to(member); });
  }

  Result<bool> is_read(const Result<GroupListing>& listing) const {
    if (!listing) return std::unexpected(listing.error());
    if (std::ranges::any_of(listing->groups,
                            [this](const auto& group) { return is_read_by(group); }))
      return true;
    if (listing->is_complete) return false;
    return fail(ReplyCode::internal_error,
                fmt::format("cannot tell whether a Kafka group reads topic '{}', because a "
                            "coordinator did not answer: try again",
                            topic));
  }
};

void search_groups(service::ReactorContext& context, QueueId stream, const Done<bool>& done) {
  const catalog::Snapshot& catalog = context.catalog();
  const catalog::QueueInfo* info = catalog.queue(stream);
  const auto topic = info == nullptr ? std::nullopt : catalog::topic_of(catalog, *info);
  if (!topic || !is_enabled_on_any_node(catalog)) return done(false);
  const SearchedPartition partition{
      stream, topic->name(),
      static_cast<std::int32_t>(catalog.topics().streams.find(stream)->partition)};
  list_groups(
      context, topic->vhost(), {.members = true, .offsets = true},
      [partition, done](const Result<GroupListing>& listing) { done(partition.is_read(listing)); });
}

}  // namespace

service::ReactorContext::ReaderSearch reader_search(
    service::ReactorContext& context, service::ReactorContext::ReaderSearch ask_nodes) {
  return [&context, ask_nodes = std::move(ask_nodes)](const catalog::QueueInfo& stream,
                                                      Done<bool> done) {
    auto listed = runtime::posting<Result<bool>>(
        context.reactor(),
        [&context, id = stream.id, done = std::move(done)](const Result<bool>& is_read) {
          if (context.is_stopped()) return done(std::unexpected(service::shutdown_error()));
          if (!is_read || *is_read) return done(is_read);
          search_groups(context, id, done);
        });
    ask_nodes(stream, std::move(listed));
  };
}

}  // namespace warren::kafka
