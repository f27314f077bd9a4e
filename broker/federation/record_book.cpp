#include "broker/federation/record_book.h"

#include <algorithm>
#include <utility>

#include "broker/catalog/commands/metadata_commands.h"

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

RecordBook RecordBook::of(const catalog::Snapshot& catalog) {
  RecordBook book;
  for (const catalog::ParameterInfo* one : catalog.parameters().all())
    if (one->component == catalog::internal_component && one->name.starts_with(LinkRecord::prefix))
      if (auto record = LinkRecord::read(one->value)) book.put(one->name, *std::move(record));
  return book;
}

// A link with other URIs, or under another upstream's name, may still reach the same queue.
std::string RecordBook::cluster_name_for(LinkRecord record) const {
  std::string best = record.cluster_name;
  if (records_.contains(record.name())) return best;
  int best_rank = 0;
  for (const std::string& name : names_related_to(record.link_key)) {
    const LinkRecord& stored = records_.at(name);
    record.cluster_name = stored.cluster_name;
    const int rank = record.has_same_place(stored)        ? 4
                     : !record.names_same_queue(stored)   ? 0
                     : record.shares_queue(stored)        ? 3
                     : record.link_key == stored.link_key ? 2
                                                          : 1;
    if (rank <= best_rank) continue;
    best = stored.cluster_name;
    best_rank = rank;
  }
  return best;
}

bool RecordBook::inherits_queue(const LinkSpec& spec) const {
  const std::string key = spec.key();
  return std::ranges::any_of(names_related_to(key), [&](const std::string& name) {
    return records_.at(name).link_key == key && records_.at(name).queue.empty();
  });
}

std::vector<std::string> RecordBook::names_replaced_by(const LinkRecord& record) const {
  std::vector<std::string> names = names_related_to(record.link_key);
  std::erase_if(names, [&](const std::string& name) {
    const LinkRecord& stored = records_.at(name);
    return stored.cluster_name == record.cluster_name || !stored.has_same_place(record);
  });
  return names;
}

LinkRecord RecordBook::record_for(const LinkSpec& spec, const std::string& cluster_name) const {
  LinkRecord record = LinkRecord::of(spec, cluster_name);
  record.cluster_name = cluster_name_for(record);
  if (const auto stored = records_.find(record.name()); stored != records_.end()) {
    record.upstream_cluster = stored->second.upstream_cluster;
    record.queue = stored->second.queue;
    record.unread_queue = stored->second.unread_queue;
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
  if (is_uncertain) return RecordFate::keep;
  return record.queue.empty() ? RecordFate::forget : RecordFate::clean_up;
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
