#include "broker/ctl/commands/archive.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <cctype>
#include <utility>
#include <vector>

#include "broker/base/utc_time.h"
#include "broker/config/values.h"
#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/placement/interruption.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/units.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;

constexpr char archive_route[] = "/api/warren/archive";
constexpr char verification_route[] = "/api/warren/archive/verification";

std::string utc_time_at(const json::value& object, std::string_view field) {
  return utc_time_text(integer_at(object, field));
}

std::string mib_at(const json::value& object, std::string_view field) {
  return backup::in_mib(json_util::count_at(object, field).value_or(0));
}

// Adds "newest" beside "newest_ms", and so on, so that a script can pass it to --until.
json::object with_time_texts(const json::value& answer, std::initializer_list<std::string> names) {
  json::object fields = answer.is_object() ? answer.get_object() : json::object();
  for (const std::string& name : names) {
    const std::int64_t ms = integer_at(answer, name + "_ms");
    fields[name] = ms == 0 ? json::value() : json::value(utc_time_text(ms));
  }
  return fields;
}

void add_gap_lines(const json::value& answer, std::vector<std::string>& lines) {
  for (const json::value& gap : items_at(answer, "gaps"))
    lines.push_back(fmt::format("Gap: no time between {} and {} can be restored",
                                utc_time_at(gap, "from_ms"), utc_time_at(gap, "to_ms")));
}

std::string archive_setting_text(const json::value& status) {
  return fmt::format("URL: {}\nKeep: {}\nInterval: {}", cell_text(at(status, "url")),
                     duration_text(integer_at(status, "keep_ms")),
                     duration_text(integer_at(status, "interval_ms")));
}

std::string archive_status_text(const json::value& status) {
  std::vector<std::string> lines{"State: " + display_text(status, "state")};
  if (display_text(status, "state") != "off") {
    if (const std::string problem = json_util::text_at(status, "problem"); !problem.empty())
      lines.push_back("Problem: " + problem);
    lines.push_back(archive_setting_text(status));
    lines.push_back(integer_at(status, "newest_ms") == 0
                        ? "No moment can be restored yet"
                        : fmt::format("Oldest moment: {}\nNewest moment: {}",
                                      utc_time_at(status, "oldest_ms"),
                                      utc_time_at(status, "newest_ms")));
    lines.push_back(fmt::format("Lag: {:.1f} s\nWritten: {} in {} objects",
                                static_cast<double>(integer_at(status, "lag_ms")) / 1000,
                                mib_at(status, "written_bytes"),
                                integer_at(status, "written_objects")));
    if (const std::int64_t groups = integer_at(status, "copying_groups"))
      lines.push_back(fmt::format("Groups that are still being copied: {}", groups));
    add_gap_lines(status, lines);
  }
  if (flag_at(status, "links_paused"))
    lines.push_back(fmt::format(
        "Restored to: {}\nShovels and federation links are paused until 'warrenctl resume_links'",
        utc_time_at(status, "restored_ms")));
  return fmt::format("{}", fmt::join(lines, "\n"));
}

int run_archive_status(const Options& options) {
  const Answer status = fetch(options, archive_route);
  if (!status) return status.error();
  return tell(options, archive_status_text(*status),
              with_time_texts(*status, {"oldest", "newest", "restored"}));
}

int run_start_archive(const Options& options) {
  json::object body{{"url", options.argument(0)}};
  for (const std::string name : {"keep", "interval"}) {
    const auto given = options.value("--" + name);
    if (!given) continue;
    // A number without a unit would mean milliseconds, and so prune nearly everything.
    if (given->empty() || std::isalpha(static_cast<unsigned char>(given->back())) == 0)
      return report_usage(fmt::format("--{}: '{}' needs a unit: ms, s, m, h, d or w, as in {}",
                                      name, *given, name == "keep" ? "7d" : "1s"));
    const auto ms = duration_ms_of(*given);
    if (!ms) return report_usage(fmt::format("--{}: {}", name, ms.error()));
    // The node refuses this too, and names the option's range instead of the JSON field's.
    constexpr std::int64_t thousand_years_ms = 365'000 * 86'400'000LL;
    body[name + "_ms"] = std::min(*ms, thousand_years_ms);
  }
  if (const int code = put(options, archive_route, body)) return code;
  say(options, fmt::format("Archiving to {}. 'warrenctl archive_status' shows what can be restored",
                           options.argument(0)));
  return exit_ok;
}

int run_stop_archive(const Options& options) {
  const json::value status = peek(options, archive_route);
  const int code = erase(options, archive_route, {"this cluster has no archive"});
  if (code == exit_ok) say(options, "The archive is stopped. Its objects are not deleted");
  // It also fails after it has stopped an archive that may lack changes.
  const bool is_stopped =
      code == exit_ok || display_text(peek(options, archive_route), "state") == "off";
  if (!is_stopped || at(status, "url").is_null()) return code;
  const std::string setting = archive_setting_text(status);
  for (const std::string_view line : config::split(setting, '\n'))
    say(options, std::string(line));
  say(options, "A new start has the defaults, unless you repeat --keep and --interval");
  return code;
}

int run_resume_links(const Options& options) {
  const Missing missing{"no restore from an archive has paused the shovels and links"};
  if (const int code = erase(options, std::string(archive_route) + "/paused-links", missing))
    return code;
  say(options, "The shovels and federation links are resumed");
  return exit_ok;
}

std::string verification_progress(const json::value& job) {
  const std::int64_t total = integer_at(job, "total_bytes");
  if (total == 0) return "looking for the objects";
  // In steps of 5 %, so that a long verification prints few lines.
  return fmt::format("{} % of {} in {} objects", integer_at(job, "bytes") * 20 / total * 5,
                     mib_at(job, "total_bytes"), integer_at(job, "total_objects"));
}

// Returns the verification once it has ended.
Answer await_verification(const Options& options, const json::value& started) {
  const Missing lost{
      "the verification is lost, because the node has restarted, another one answers, or a "
      "further verification has begun. Run it again, with the address of a single node",
      exit_unavailable};
  Answer job = started;
  const int code = await(options, [&]() -> std::string {
    job = fetch(options, verification_route, lost);
    if (job && at(*job, "id") != at(started, "id"))
      job = std::unexpected(report(options, lost.code, lost.text));
    return job && display_text(*job, "state") == "running" ? verification_progress(*job) : "";
  });
  return code == exit_ok ? job : std::unexpected(code);
}

int cancel_verification(const Options& options) {
  if (!options.arguments.empty() || options.value("--until"))
    return report_usage("--cancel takes neither a URL nor --until");
  if (const int code = erase(options, verification_route, {"this node is verifying no archive"}))
    return code;
  return tell(options, "The verification is cancelled");
}

int run_verify_archive(const Options& options) {
  if (options.has("--cancel")) return cancel_verification(options);
  json::object body;
  if (!options.arguments.empty()) body["url"] = options.argument(0);
  if (const auto until = options.value("--until")) {
    const auto ms = parse_utc_time(*until);
    if (!ms)
      return report_usage(fmt::format(
          "--until: '{}' is not a time such as 2027-01-05T09:30:00Z or 2027-01-05T11:30:00+02:00",
          *until));
    body["until_ms"] = *ms;
  }
  const Answer started = post(options, verification_route, body);
  if (!started) return started.error();
  say(options, fmt::format("Verifying the archive at {} ...", display_text(*started, "url")));
  say_when_interrupted("The node continues: end that with 'warrenctl verify_archive --cancel'");
  const Answer job = await_verification(options, *started);
  if (!job) return job.error();
  std::vector<std::string> lines;
  add_gap_lines(*job, lines);
  if (display_text(*job, "state") != "passed") {
    lines.insert(lines.begin(), display_text(*job, "error"));
    return report_lines(options, exit_data, lines);
  }
  lines.push_back(fmt::format("Cluster {} can be restored to {}: {} in {} objects are intact",
                              cell_text(at(*job, "cluster_name")), utc_time_at(*job, "moment_ms"),
                              mib_at(*job, "bytes"), integer_at(*job, "objects")));
  return tell(options, fmt::format("{}", fmt::join(lines, "\n")),
              with_time_texts(*job, {"moment"}));
}

constexpr Command archive_table[] = {
    {"start_archive",
     Help("Starts to copy every change of the cluster to a bucket or a shared folder",
          "--keep 7d s3://backups/orders",
          "URL is s3://BUCKET/PREFIX, or file:/PATH for a folder that all nodes share. With the "
          "URL of the present archive, it changes the given options, and restarts a halted "
          "archive."),
     "[--keep DURATION] [--interval DURATION] URL", 1, 1, run_start_archive, Prints::nothing},
    {"archive_status",
     Help("Shows to which moments the archive can be restored, and what is wrong with it", "",
          "It succeeds in every state. For a check, use diagnose."),
     "", 0, 0, run_archive_status},
    {"verify_archive",
     Help("Reads and checks every object that a restore from an archive needs",
          "--until 2027-01-05T09:30:00Z s3://backups/orders",
          "The node reads the bucket with its own settings. Without URL, it verifies the cluster's "
          "archive. It exits with 65 if the moment cannot be restored. Earlier gaps are listed, "
          "but do not fail the check."),
     "[--until TIME] [--cancel] [URL]", 0, 1, run_verify_archive},
    {"stop_archive",
     Help("Stops the archive", "",
          "Its objects are kept and can be restored, but are no longer pruned. If it may lack the "
          "latest changes, it is stopped too, and the command exits with 65."),
     "", 0, 0, run_stop_archive, Prints::nothing},
    {"resume_links",
     Help("Starts the shovels and federation links of a cluster that was restored from an archive",
          "",
          "They take messages from other systems and publish there, so first make sure that the "
          "archived cluster no longer runs."),
     "", 0, 0, run_resume_links, Prints::nothing},
};

}  // namespace

std::span<const Command> archive_commands() {
  return archive_table;
}

std::string archive_summary(const Options& options) {
  const json::value status = peek(options, archive_route);
  const bool is_unused = at(status, "url").is_null() && !flag_at(status, "links_paused");
  return is_unused ? "" : archive_status_text(status);
}

}  // namespace warren::ctl
