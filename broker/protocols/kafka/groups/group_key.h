// GroupKey: identifies one of Kafka's groups in the cluster. The functions find its vhost, its host
// and its streams in the catalog. Pure: any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/base/ids.h"
#include "broker/catalog/snapshot.h"

namespace warren::kafka {

struct GroupKey {
  std::string vhost;
  CatalogIndex vhost_id;  // see catalog/account_ids.h
  std::string name;

  auto operator<=>(const GroupKey&) const = default;
  static void fields(auto& self, auto& io) { io(self.vhost, self.vhost_id, self.name); }
};

// If the vhost does not exist, a group with this key is soon removed.
GroupKey group_key(const catalog::Snapshot& catalog, std::string_view vhost, std::string_view name);

// One of the Raft groups that the cluster was bootstrapped with, so adding Raft groups moves
// nothing. The choice is part of the stored format.
GroupId host_of(const catalog::Snapshot& catalog, const GroupKey& key);

// The stream to which an offset of that partition belongs, or none.
QueueId stream_of(const catalog::Snapshot& catalog, std::string_view vhost, std::string_view topic,
                  std::int32_t partition);

}  // namespace warren::kafka
