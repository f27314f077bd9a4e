// Answers the queries of group_queries.h from a replica's groups. Pure.
#pragma once

#include <vector>

#include "broker/protocols/kafka/groups/group_queries.h"
#include "broker/protocols/kafka/groups/group_table.h"
#include "broker/raft_group/wall_offset.h"

namespace warren::kafka {

// `group` is null if there is none of that name.
MemberAnswer answer_member(const Group* group, const MemberQuery& query);
FetchCheck check_fetch(const Group* group, const FetchCheckQuery& query);
std::vector<OpenGroupTransaction> list_open_transactions(const GroupTable& table,
                                                         const OpenTransactionsQuery& query,
                                                         Stamp now);
// A page has a few hundred KiB, or more if one group's members need that.
GroupPage list_page(const GroupTable& table, const ListQuery& query, Stamp now,
                    raft_group::WallOffset wall_offset);

}  // namespace warren::kafka
