// LeaveGroup.
#include <algorithm>
#include <utility>

#include "broker/protocols/kafka/codec/messages/group_members.h"
#include "broker/protocols/kafka/groups/group_limits.h"
#include "broker/protocols/kafka/handlers/groups/group_requests.h"
#include "broker/protocols/kafka/handlers/handlers.h"

namespace warren::kafka {

namespace {

constexpr Version several_leavers_version = 3;

// Clients retry only after an error of the whole request.
void answer_leave(const Call<LeaveGroupRequest>& call, const ErrorCodes& errors) {
  if (std::ranges::count(errors, ErrorCode::coordinator_not_available) > 0)
    return call.answer({.error = ErrorCode::coordinator_not_available});
  if (call.version() < several_leavers_version) return call.answer({.error = errors.front()});
  LeaveGroupResponse response;
  for (std::size_t i = 0; i < errors.size(); ++i) {
    const LeaveGroupRequest::Member& member = call.request().members[i];
    response.members.push_back({member.id, member.instance_id, errors[i]});
  }
  call.answer(response);
}

void start_leave(const Call<LeaveGroupRequest>& call, ErrorCode error) {
  LeaveGroupRequest& request = call.request();
  if (call.version() < several_leavers_version) request.members.push_back({request.member_id});
  if (request.members.size() > group_limits::members) error = ErrorCode::invalid_request;
  if (error != ErrorCode::none) return call.answer({.error = error});
  const auto leave = [call](std::size_t index, Coordinator::OnError done) {
    const LeaveGroupRequest::Member& member = call.request().members[index];
    coordinator_of(call.context())
        .change({group_key(call.context(), call.request().group),
                 group_action::Leave{{member.id, member.instance_id}}},
                std::move(done));
  };
  run_group_steps(ErrorCodes(request.members.size()), call.guard(leave),
                  std::bind_front(answer_leave, call));
}

}  // namespace

void handle(const Call<LeaveGroupRequest>& call) {
  check_group(call.context(), call.request().group, Right::read, EmptyName::refused,
              call.guard(std::bind_front(start_leave, call)));
}

}  // namespace warren::kafka
