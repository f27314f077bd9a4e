#include "broker/federation/record_book.h"

#include <utility>

namespace warren::federation {

namespace {

// "VHOST/KIND/NAME/" of a link's key.
std::string_view downstream_in(std::string_view link_key) {
  std::size_t end = 0;
  for (int part = 0; part < 3; ++part)
    end = link_key.find('/', end) + 1;
  return link_key.substr(0, end);
}

}  // namespace

LinkRecord RecordBook::record_for(const LinkSpec& spec, const std::string& cluster_name) const {
  LinkRecord record = LinkRecord::of(spec, cluster_name);
  if (const auto stored = records_.find(record.name()); stored != records_.end()) {
    record.upstream_cluster = stored->second.upstream_cluster;
    record.queue = stored->second.queue;
  }
  return record;
}

RecordFate RecordBook::fate_of(const LinkRecord& record, const Links& links,
                               const std::string& cluster_name) const {
  bool is_uncertain = false;
  if (const auto own = links.find(record.link_key); own != links.end()) {
    if (const Upstream& upstream = own->second.upstream; !upstream.error.empty())
      return upstream.keeps_resources ? RecordFate::forget : RecordFate::keep;
    const LinkRecord current = record_for(own->second, cluster_name);
    if (current.name() == record.name())
      return current == record ? RecordFate::keep : RecordFate::refresh;
    if (current.keeps_resources) return RecordFate::forget;
    // The new URI may be a mistake, until the link has connected to it.
    is_uncertain = !records_.contains(current.name());
  }
  if (record.keeps_resources) return RecordFate::forget;

  const std::string_view downstream = downstream_in(record.link_key);
  for (auto link = links.lower_bound(downstream);
       link != links.end() && link->first.starts_with(downstream); ++link) {
    const LinkSpec& spec = link->second;
    is_uncertain |= !spec.upstream.error.empty() && spec.source == record.upstream_exchange;
    const LinkRecord other = record_for(spec, cluster_name);
    if (!other.names_same_queue(record)) continue;
    // Other host names may belong to the same cluster, which shows only when the link connects.
    if (!records_.contains(other.name()))
      is_uncertain = true;
    else if (other.shares_queue(record) || other.upstream_cluster == record.upstream_cluster)
      return RecordFate::forget;
  }
  return is_uncertain ? RecordFate::keep : RecordFate::clean_up;
}

std::vector<std::string> RecordBook::names_related_to(std::string_view link_key) const {
  const std::string prefix = std::string(LinkRecord::prefix).append(downstream_in(link_key));
  std::vector<std::string> names;
  for (auto one = records_.lower_bound(prefix);
       one != records_.end() && one->first.starts_with(prefix); ++one)
    names.push_back(one->first);
  return names;
}

}  // namespace warren::federation
