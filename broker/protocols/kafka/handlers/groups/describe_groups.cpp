// DescribeGroups. A group that does not exist is described as dead.
#include <memory>
#include <utility>
#include <vector>

#include "broker/protocols/kafka/codec/messages/group_tools.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

// The bits of Kafka's ACL operations.
constexpr std::int32_t group_read_operation = 1 << 3, group_describe_operation = 1 << 8;
constexpr std::int32_t group_delete_operation = 1 << 6;

void fill_description(GroupDescription group, DescribeGroupsResponse::Group& described) {
  described.state = state_name(group.state);
  described.protocol_type = std::move(group.protocol_type);
  described.protocol = std::move(group.protocol);
  for (MemberDescription& member : group.members)
    described.members.push_back({std::move(member.id), std::move(member.instance_id),
                                 std::move(member.client_id), std::move(member.client_host),
                                 Bytes(std::move(member.metadata)),
                                 Bytes(std::move(member.assignment))});
}

// The last two lists are empty unless the client has asked what it may do.
void describe_permitted_groups(const Call<DescribeGroupsRequest>& call, const ErrorCodes& refusals,
                               const ErrorCodes& read_errors, const ErrorCodes& deletion_errors) {
  const auto response = std::make_shared<DescribeGroupsResponse>();
  response->groups.resize(refusals.size());
  const auto describe = [call, response](std::size_t index, Coordinator::OnError done) {
    coordinator_of(call.context())
        .describe(group_key(call.context(), call.request().groups[index]), {.members = true},
                  [response, index, done = std::move(done)](Coordinator::Listed listed) {
                    if (!listed) return done(listed.error());
                    response->groups[index].state = "Dead";
                    if (!listed->empty())
                      fill_description(std::move(listed->front()), response->groups[index]);
                    done(ErrorCode::none);
                  });
  };
  run_group_steps(refusals, call.guard(describe), [=](const ErrorCodes& errors) {
    for (std::size_t i = 0; i < errors.size(); ++i) {
      DescribeGroupsResponse::Group& group = response->groups[i];
      group.name = call.request().groups[i];
      group.error = errors[i];
      if (errors[i] == ErrorCode::none && !deletion_errors.empty())
        group.operations = group_describe_operation |
                           (read_errors[i] == ErrorCode::none ? group_read_operation : 0) |
                           (deletion_errors[i] == ErrorCode::none ? group_delete_operation : 0);
    }
    call.answer(*response);
  });
}

void check_group_deletions(const Call<DescribeGroupsRequest>& call, const ErrorCodes& refusals,
                           const ErrorCodes& read_errors) {
  check_groups(call.context(), call.request().groups, Right::configure,
               call.guard(std::bind_front(describe_permitted_groups, call, refusals, read_errors)));
}

void check_group_operations(const Call<DescribeGroupsRequest>& call, const ErrorCodes& refusals) {
  if (!call.request().wants_operations) return describe_permitted_groups(call, refusals, {}, {});
  check_groups(call.context(), call.request().groups, Right::read,
               call.guard(std::bind_front(check_group_deletions, call, refusals)));
}

}  // namespace

void handle(const Call<DescribeGroupsRequest>& call) {
  keep_distinct(call.request().groups);
  check_groups(call.context(), call.request().groups, Right::inspect,
               call.guard(std::bind_front(check_group_operations, call)));
}

}  // namespace warren::kafka
