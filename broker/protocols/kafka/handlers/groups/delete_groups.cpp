// DeleteGroups.
#include <utility>

#include "broker/protocols/kafka/codec/messages/group_tools.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"
#include "broker/service/audit/actions.h"

namespace warren::kafka {

namespace {

void answer_group_deletions(const Call<DeleteGroupsRequest>& call, const ErrorCodes& errors) {
  DeleteGroupsResponse response;
  for (std::size_t i = 0; i < errors.size(); ++i)
    response.groups.push_back({call.request().groups[i], errors[i]});
  call.answer(response);
}

void start_group_deletions(const Call<DeleteGroupsRequest>& call, ErrorCodes refusals) {
  const auto step = [call, send = audited_sender(call.context())](std::size_t index,
                                                                  Coordinator::OnError done) {
    const GroupKey key = group_key(call.context(), call.request().groups[index]);
    send({key, group_action::Delete()},
         service::name_in_vhost("delete Kafka group", key.name, key.vhost), std::move(done));
  };
  run_group_steps(std::move(refusals), call.guard(step),
                  std::bind_front(answer_group_deletions, call));
}

}  // namespace

void handle(const Call<DeleteGroupsRequest>& call) {
  keep_distinct(call.request().groups);
  check_groups(call.context(), call.request().groups, Right::configure,
               call.guard(std::bind_front(start_group_deletions, call)));
}

}  // namespace warren::kafka
