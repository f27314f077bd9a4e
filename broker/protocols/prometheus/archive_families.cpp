// The metrics of the continuous archive. Except for the pauses, all nodes report the same values.
#include "broker/archive/state_name.h"
#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

void add_archive_status(Page& page, const archive::Status& status) {
  const auto add = [&page](const Metric& metric, std::uint64_t value, double unit = 1) {
    page.add(metric, static_cast<double>(value) / unit);
  };
  page.add_samples(
      {"warren_archive_state", Type::gauge,
       "1 for the present state of the cluster's archive: starting, current, behind or halted. "
       "Without an archive, all its metrics are absent"},
      [&status](Text& text) {
        using enum archive::Status::State;
        for (const auto state : {starting, current, behind, halted})
          text.label("state", archive::name_of(state)).sample(state == status.state ? 1 : 0);
      });
  add({"warren_archive_lag_seconds", Type::gauge,
       "For how long the cluster has had changes that cannot be restored from its archive"},
      status.lag_ms, 1000);
  add({"warren_archive_failing", Type::gauge,
       "1 while the archive has a failure, which warrenctl archive_status shows"},
      status.problem.empty() ? 0 : 1);
  if (status.newest_ms != 0)
    add({"warren_archive_newest_moment_timestamp_seconds", Type::gauge,
         "The newest moment to which the archive can be restored; absent before the first"},
        status.newest_ms, 1000);
  add({"warren_archive_gaps", Type::gauge,
       "Periods within the retention to which the archive cannot be restored; at most 32"},
      status.gaps.size());
  add({"warren_archive_last_gap_timestamp_seconds", Type::gauge,
       "When the newest gap of the archive ended; 0 if it has none"},
      status.gaps.empty() ? 0 : status.gaps.back().to_ms, 1000);
  add({"warren_archive_written_bytes_total", Type::counter,
       "Bytes that all nodes together have written to the archive"},
      status.written_bytes);
  add({"warren_archive_written_objects_total", Type::counter,
       "Objects that all nodes together have written to the archive"},
      status.written_objects);
}

}  // namespace

void add_archive_families(Page& page, const Readings& readings) {
  if (readings.archive_status.state == archive::Status::State::off || !page.begin_totals()) return;
  add_archive_status(page, readings.archive_status);
  const metrics::Pauses& pauses = readings.archive_pauses;
  page.add_samples({"warren_archive_pause_duration_seconds", Type::histogram,
                    "Time for which this node has held its commits for one moment of the archive"},
                   [&pauses](Text& text) { text.histogram(pauses.times_ns, 1e9); });
  page.add({"warren_archive_pause_max_seconds", Type::gauge,
            "The longest pause for the archive since this node started"},
           static_cast<double>(pauses.longest_ns) / 1e9);
}

}  // namespace warren::prometheus
