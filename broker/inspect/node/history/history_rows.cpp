#include "broker/inspect/node/history/history_rows.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/history/reader.h"
#include "broker/inspect/node/history/history_recorder.h"
#include "broker/inspect/node/history/vhost_keys.h"

namespace warren::inspect {

namespace {

// Fills the readings of one kind of meter. A node of a released version records nothing, so while
// the cluster has one, the last minute comes from the meters themselves.
class SampleFiller {
 public:
  SampleFiller(const HistoryView& view, const catalog::Snapshot& catalog,
               const metrics::Moments& recent, std::uint32_t samples)
      : recent_(recent),
        steady_since_(view.steady_since),
        is_mixed_(!view.exchange.are_all_recording()) {
    if (samples == 0) return;
    std::vector<GroupId> groups;
    catalog.for_each_group([&](const catalog::GroupInfo& group) { groups.push_back(group.id); });
    reader_.emplace(view.collection, metrics::Moments{view.latest, samples, recent.step}, groups);
  }

  explicit operator bool() const { return reader_.has_value(); }  // samples are wanted
  const history::Reader* operator->() const { return &*reader_; }

  template <typename Kind>
  static void set(metrics::Reading<Kind>& reading, metrics::Samples samples) {
    reading.recorded = {std::make_shared<const metrics::Samples>(std::move(samples))};
  }

  // Meters and the history count from different beginnings, so their counters cannot be mixed.
  template <typename Kind>
  void fill(metrics::Reading<Kind>& reading, metrics::Samples samples,
            bool is_counted = true) const {
    constexpr bool is_gauge = std::is_same_v<Kind, metrics::Length>;
    if (is_mixed_ && is_counted) add_recent(samples, recent(reading, samples), is_gauge);
    set(reading, std::move(samples));
  }

  template <typename Kind>
  metrics::Samples recent(const metrics::Reading<Kind>& reading,
                          const metrics::Samples& like) const {
    return metrics::recent_samples(reading.values, like.width, recent_, like.times, steady_since_);
  }

 private:
  static void add_recent(metrics::Samples& samples, const metrics::Samples& recent,
                         bool keeps_known) {
    using enum metrics::Coverage;
    if (!keeps_known) samples.values.clear();
    if (!recent.values.empty()) samples.values.resize(recent.values.size());
    for (std::size_t time = 0; time < samples.times.size(); ++time) {
      metrics::Coverage& coverage = samples.coverage[time];
      if (coverage == absent || (keeps_known && coverage != unknown)) continue;
      coverage = recent.coverage[time];
      for (std::size_t kind = 0; kind < samples.width && !samples.values.empty(); ++kind)
        samples.values[time * samples.width + kind] = recent.at(time, kind);
    }
  }

  metrics::Moments recent_;
  metrics::Period steady_since_;
  bool is_mixed_;
  std::optional<history::Reader> reader_;
};

struct HistorySource {
  const HistoryView& view;
  const catalog::Snapshot& catalog;
  const Scope& scope;

  SampleFiller filler(metrics::Moments Sampling::* kind,
                      std::uint32_t SampleCounts::* count) const {
    return {view, catalog, *scope.sampling.*kind, scope.sampling->recorded.unsent.*count};
  }
  SampleFiller flow() const { return filler(&Sampling::flow, &SampleCounts::flow); }
  SampleFiller lengths() const { return filler(&Sampling::lengths, &SampleCounts::lengths); }
  bool wants(const std::string& name) const { return !scope.charted || scope.charted(name); }
};

void add_history(const HistorySource& from, std::vector<Queue>& rows) {
  std::vector<history::QueueRef> queues;
  queues.reserve(rows.size());
  for (const Queue& row : rows)
    queues.push_back({row.id, row.group});
  if (const SampleFiller filler = from.lengths()) {
    std::vector all = filler->queue_lengths(queues);
    for (std::size_t i = 0; i < rows.size(); ++i)
      filler.fill(rows[i].more.lengths, std::move(all[i]), rows[i].counted);
  }
  if (const SampleFiller filler = from.flow()) {
    std::vector all = filler->queue_flows(queues);
    for (std::size_t i = 0; i < rows.size(); ++i)
      filler.fill(rows[i].more.flow, std::move(all[i]), rows[i].counted);
  }
}

void add_history(const HistorySource& from, std::vector<Exchange>& rows) {
  const SampleFiller filler = from.flow();
  if (!filler) return;
  std::vector<Exchange*> wanted;
  std::vector<history::ExchangeRef> exchanges;
  for (Exchange& row : rows) {
    const history::VhostKey vhost = vhost_key_of(from.catalog, row.vhost);
    if (!vhost || !from.wants(row.name)) continue;
    wanted.push_back(&row);
    exchanges.push_back({vhost, row.name});
  }
  std::vector all = filler->exchange_flows(exchanges);
  for (std::size_t i = 0; i < wanted.size(); ++i)
    filler.fill(wanted[i]->flow, std::move(all[i]));
}

// The last row gets the samples of the whole cluster, and the other rows none.
void add_cluster_history(const HistorySource& from, std::vector<Vhost>& rows) {
  Vhost sum;
  for (const Vhost& row : rows) {
    sum.lengths += row.lengths;
    sum.flow += row.flow;
  }
  if (const SampleFiller filler = from.lengths())
    filler.fill(sum.lengths, filler->cluster_lengths());
  if (const SampleFiller filler = from.flow()) filler.fill(sum.flow, filler->cluster_flow());
  rows.back().lengths.recorded = sum.lengths.recorded;
  rows.back().flow.recorded = sum.flow.recorded;
}

void add_history(const HistorySource& from, std::vector<Vhost>& rows) {
  if (from.scope.with_deleted_vhosts) return add_cluster_history(from, rows);
  std::vector<Vhost*> wanted;
  std::vector<history::VhostKey> ids;
  for (Vhost& row : rows) {
    const history::VhostKey vhost = vhost_key_of(from.catalog, row.name);
    if (!vhost || !from.wants(row.name)) continue;
    wanted.push_back(&row);
    ids.push_back(vhost);
  }
  const auto fill = [&](const SampleFiller& filler, auto field, std::vector<metrics::Samples> all) {
    for (std::size_t i = 0; i < wanted.size(); ++i)
      filler.fill(wanted[i]->*field, std::move(all[i]));
  };
  if (const SampleFiller filler = from.lengths())
    fill(filler, &Vhost::lengths, filler->vhost_lengths(ids));
  if (const SampleFiller filler = from.flow()) fill(filler, &Vhost::flow, filler->vhost_flows(ids));
  if (const SampleFiller filler = from.filler(&Sampling::bytes, &SampleCounts::bytes))
    fill(filler, &Vhost::octets, filler->vhost_bytes(ids));
}

void add_history(const HistorySource& from, std::vector<Node>& rows) {
  const auto fill = [&](const SampleFiller& filler, const Node& row, auto& reading,
                        metrics::Samples samples) {
    const bool is_released = row.running && !from.view.exchange.is_recording(row.id);
    if (is_released) samples = filler.recent(reading, samples);
    SampleFiller::set(reading, std::move(samples));
  };
  if (const SampleFiller filler = from.filler(&Sampling::resources, &SampleCounts::resources))
    for (Node& row : rows)
      fill(filler, row, row.more.resources, filler->node_resources(row.id));
  if (const SampleFiller filler = from.flow())
    for (Node& row : rows)
      fill(filler, row, row.more.churn, filler->node_churn(row.id));
}

}  // namespace

template <typename Row>
Done<Row> adding_history(HistoryRecorder& recorder, const cluster::NodeStatus& status,
                         const Scope& scope, Done<Row> done) {
  if (!scope.sampling || scope.sampling->recorded.unsent == SampleCounts()) return done;
  return [&recorder, &status, scope, done = std::move(done)](std::vector<Row> rows) mutable {
    if (rows.empty()) return done({});
    recorder.read([&status, scope, rows = std::move(rows),
                   done = std::move(done)](const HistoryView& view) mutable {
      if (const auto catalog = status.catalog()) add_history({view, *catalog, scope}, rows);
      done(std::move(rows));
    });
  };
}

template Done<Queue> adding_history<Queue>(HistoryRecorder&, const cluster::NodeStatus&,
                                           const Scope&, Done<Queue>);
template Done<Exchange> adding_history<Exchange>(HistoryRecorder&, const cluster::NodeStatus&,
                                                 const Scope&, Done<Exchange>);
template Done<Vhost> adding_history<Vhost>(HistoryRecorder&, const cluster::NodeStatus&,
                                           const Scope&, Done<Vhost>);
template Done<Node> adding_history<Node>(HistoryRecorder&, const cluster::NodeStatus&, const Scope&,
                                         Done<Node>);

}  // namespace warren::inspect
