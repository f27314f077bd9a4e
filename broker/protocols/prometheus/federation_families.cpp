// The metrics of the federation links that this node owns. No series is about a single link,
// because one policy can create thousands.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

using inspect::AffectedLinks;

// Without rows there is one sample of 0, as for stuck consumers.
void add_worst_upstreams(Page& page, const Metric& metric,
                         const std::vector<AffectedLinks>& upstreams,
                         std::uint64_t AffectedLinks::* value) {
  page.add_rows(metric, std::clamp<std::size_t>(upstreams.size(), 1, max_named_queues),
                [&upstreams, value](Text& text, std::size_t row) {
                  const AffectedLinks links = upstreams.empty() ? AffectedLinks() : upstreams[row];
                  text.label("vhost", links.worst.vhost)
                      .label("upstream", links.worst.upstream)
                      .sample(static_cast<double>(links.*value));
                });
}

}  // namespace

void add_federation_families(Page& page, const Readings& readings) {
  if (!page.begin_totals()) return;
  const FederationReadings& federation = readings.federation;
  page.add_samples(
      {"rabbitmq_federation_links", Type::gauge, "Federation links that this node owns"},
      [&federation](Text& text) {
        for (const auto& [status, count] : federation.links_by_status)
          text.label("status", status).sample(static_cast<double>(count));
      });
  page.add({"warren_federation_backlog_messages", Type::gauge,
            "Messages that wait upstream for this node's links, as far as they know"},
           static_cast<double>(federation.backlog));
  add_worst_upstreams(page,
                      {"warren_federation_links_down", Type::gauge,
                       "Links that are down or blocked, for the ten worst upstreams"},
                      federation.findings.down, &AffectedLinks::count);
  add_worst_upstreams(page,
                      {"warren_federation_behind_messages", Type::gauge,
                       "Backlog of the links that are behind, for the ten worst upstreams"},
                      federation.findings.behind, &AffectedLinks::backlog);
}

}  // namespace warren::prometheus
