#include "broker/federation/ended_links.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "broker/federation/link_rules.h"
#include "broker/federation/record_book.h"

namespace warren::federation {

namespace {

bool loses_backlog(const LinkSpec& ended, const RecordBook& book, const Links& remaining,
                   const std::string& cluster_name) {
  // An auto-delete queue ends with its last consumer.
  if (ended.kind == LinkKind::queue) return ended.declaration.auto_delete && !ended.upstream.paused;
  const std::string key = ended.key();
  return std::ranges::any_of(book.names_related_to(key), [&](const std::string& name) {
    const LinkRecord& record = book.records().at(name);
    return record.link_key == key &&
           book.fate_of(record, remaining, cluster_name) != RecordFate::forget;
  });
}

}  // namespace

std::vector<EndedLink> links_ended_by(const catalog::PolicyBook& policies,
                                      const catalog::Snapshot& catalog) {
  const Links before = links_of(catalog);
  if (before.empty()) return {};
  const Links after =
      LinkRules(catalog, std::make_shared<const catalog::PolicyBook>(policies)).all_links(catalog);
  RecordBook book = RecordBook::of(catalog);
  // A new link takes over the queue of an old one with the same address.
  for (const auto& [key, spec] : after)
    if (spec.kind == LinkKind::exchange) {
      const LinkRecord record = book.record_for(spec, catalog.cluster_name());
      book.put(record.name(), record);
    }
  std::vector<EndedLink> ended;
  for (const auto& [key, spec] : before)
    if (!after.contains(key))
      ended.push_back({spec, loses_backlog(spec, book, after, catalog.cluster_name())});
  std::ranges::sort(ended, {}, [](const EndedLink& link) {
    return std::pair(!link.deletes_backlog, link.spec.key());
  });
  return ended;
}

}  // namespace warren::federation
