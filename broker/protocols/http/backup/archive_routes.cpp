// /api/warren/archive: the continuous archive, its verification, and the paused links of a cluster
// that was restored from one.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/archive/state_name.h"
#include "broker/base/utc_time.h"
#include "broker/catalog/internal_parameters.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/admin/audit.h"
#include "broker/protocols/http/backup/archive_control.h"
#include "broker/protocols/http/backup/archive_problems.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/routes.h"
#include "broker/runtime/system_clock.h"
#include "broker/service/audit/actions.h"
#include "broker/service/audit/audit_log.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

json::value unless_unset(const auto& value) {
  return value == std::remove_cvref_t<decltype(value)>() ? json::value() : json::value(value);
}

json::array archive_gaps_json(const std::vector<archive::Gap>& gaps) {
  json::array rows;
  for (const archive::Gap& gap : gaps)
    rows.push_back(json::object{{"from_ms", gap.from_ms}, {"to_ms", gap.to_ms}});
  return rows;
}

json::object verification_json(const Verification& job) {
  constexpr std::array states{"running", "passed", "failed"};
  return {{"id", fmt::format("{:016x}", job.id)},
          {"state", states[std::to_underlying(job.state)]},
          {"url", job.url},
          {"error", unless_unset(job.error)},
          {"moment_ms", unless_unset(job.moment_ms)},
          {"cluster_name", unless_unset(job.cluster_name)},
          {"gaps", archive_gaps_json(job.gaps)},
          {"bytes", job.bytes},
          {"total_bytes", job.total_bytes},
          {"objects", job.objects},
          {"total_objects", job.total_objects}};
}

// A misspelt field is refused, because its default could shorten the retention or verify another
// moment. The other fields than "url" are milliseconds.
std::expected<json::object, Response> archive_fields(
    const Request& request, std::initializer_list<std::string_view> times) {
  constexpr std::uint64_t end_of_year_9999_ms = 253'402'300'799'999;
  auto members = members_of(request);
  if (!members) return members;
  for (const auto& member : *members) {
    const std::string_view name(member.key());
    const auto refuse = [name](std::string_view why) {
      return std::unexpected(bad_request(fmt::format("'{}' {}", name, why)));
    };
    if (name == "url") {
      if (json_util::text_at(*members, name).empty())
        return refuse("must be a text such as s3://bucket/prefix or file:/folder");
    } else if (std::ranges::count(times, name) == 0) {
      return refuse(fmt::format("is unknown: the fields are url, {}", fmt::join(times, ", ")));
    } else if (json_util::count_at(*members, name).value_or(UINT64_MAX) > end_of_year_9999_ms) {
      return refuse(fmt::format("must be a whole number from 0 to {}", end_of_year_9999_ms));
    }
  }
  return members;
}

awaitable<Response> get_archive(Context& context, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  const Result<archive::Status> status = context.archive->status();
  if (!status) co_return refusal(status.error());
  const auto catalog = context.catalog();
  const auto restored_ms = catalog ? moment_of_paused_links(*catalog) : std::nullopt;
  co_return Response{200, json::object{{"state", archive::name_of(status->state)},
                                       {"url", unless_unset(status->url)},
                                       {"keep_ms", status->keep_ms},
                                       {"interval_ms", status->interval_ms},
                                       {"oldest_ms", unless_unset(status->oldest_ms)},
                                       {"newest_ms", unless_unset(status->newest_ms)},
                                       {"lag_ms", status->lag_ms},
                                       {"problem", unless_unset(status->problem)},
                                       {"gaps", archive_gaps_json(status->gaps)},
                                       {"written_bytes", status->written_bytes},
                                       {"written_objects", status->written_objects},
                                       {"copying_groups", status->copying_groups},
                                       {"links_paused", restored_ms.has_value()},
                                       {"restored_ms", unless_unset(restored_ms.value_or(0))}}};
}

std::string start_audit_text(const archive::StartOrder& order) {
  std::string text = "start archive " + service::quoted_name(order.url);
  if (order.keep) text += fmt::format(", keep {} ms", order.keep->count());
  if (order.interval) text += fmt::format(", interval {} ms", order.interval->count());
  return text;
}

awaitable<Response> put_archive(Context& context, Request request) {
  const auto fields = archive_fields(request, {"keep_ms", "interval_ms"});
  if (!fields) co_return fields.error();
  archive::StartOrder order{json_util::text_at(*fields, "url")};
  if (order.url.empty()) co_return bad_request("'url' is missing");
  if (const auto ms = json_util::count_at(*fields, "keep_ms")) order.keep = Milliseconds(*ms);
  if (const auto ms = json_util::count_at(*fields, "interval_ms"))
    order.interval = Milliseconds(*ms);
  Response response = co_await answer_when_done(
      std::bind_front(&ArchiveControl::start_archive, context.archive, order));
  // A refused URL is not logged, because it may contain credentials.
  if (response.status == 204)
    service::log_audit(actor_of(request), start_audit_text(order), "done");
  co_return response;
}

awaitable<Response> delete_archive(Context& context, Request) {
  co_return co_await answer_when_done(
      std::bind_front(&ArchiveControl::stop_archive, context.archive));
}

awaitable<Response> post_verification(Context& context, Request request) {
  const auto fields = archive_fields(request, {"until_ms"});
  if (!fields) co_return fields.error();
  // A future time would select the newest moment. It is usually a local time that was typed with Z.
  constexpr std::int64_t clock_tolerance_ms = 5000;
  const std::int64_t until_ms = json_util::integer_at(*fields, "until_ms");
  const auto now_ms = static_cast<std::int64_t>(runtime::wall_ms_now());
  if (until_ms > now_ms + clock_tolerance_ms)
    co_return bad_request(
        fmt::format("{} is in the future: it is now {} (UTC). Check the time zone, or omit the "
                    "time for the newest moment",
                    utc_time_text(until_ms), utc_time_text(now_ms)));
  std::string url = json_util::text_at(*fields, "url");
  if (url.empty()) {
    const Result<archive::Status> status = context.archive->status();
    if (!status) co_return refusal(status.error());
    url = status->url;
  }
  if (url.empty()) co_return bad_request("this cluster has no archive: give the URL of one");
  const auto job =
      context.archive->start_verification(std::move(url), json_util::count_at(*fields, "until_ms"));
  if (job) co_return Response{202, verification_json(*job)};
  co_return job.error().code == ReplyCode::resource_locked
      ? error_response(409, "conflict", job.error().text)
      : bad_request(job.error().text);
}

awaitable<Response> get_verification(Context& context, Request) {
  const auto job = context.archive->latest_verification();
  co_return job ? Response{200, verification_json(*job)} : not_found();
}

awaitable<Response> delete_verification(Context& context, Request) {
  co_return context.archive->cancel_verification() ? Response{204, nullptr} : not_found();
}

awaitable<Response> resume_paused_links(Context& context, Request request) {
  catalog::DeleteParameter resume{"", catalog::internal_component, catalog::paused_links_parameter};
  co_return co_await answer_change(context, request, std::move(resume));
}

}  // namespace

std::span<const Route> archive_routes() {
  constexpr std::string_view verification = "warren/archive/verification";
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/archive", get_archive, Access::login},
      {"PUT", "warren/archive", put_archive, Access::administrator},
      {"DELETE", "warren/archive", delete_archive, Access::administrator},
      {"GET", verification, get_verification, Access::administrator},
      {"POST", verification, post_verification, Access::administrator, Quorum::not_needed},
      {"DELETE", verification, delete_verification, Access::administrator, Quorum::not_needed},
      {"DELETE", "warren/archive/paused-links", resume_paused_links, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
