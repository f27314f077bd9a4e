#include "broker/protocols/http/admin/kafka_access.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/permission_name.h"
#include "broker/base/pattern.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/topics/kafka_grants.h"
#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/listing.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

using KafkaGrants = std::vector<catalog::KafkaGrant>;
enum class GrantEdit : std::uint8_t { add, remove };

// An attempt is repeated only after another change of the same permission has succeeded.
constexpr int max_grant_attempts = 100;
// No longer list fits into a pattern.
constexpr std::size_t longest_grant_list = 8192;

std::expected<KafkaGrants, Response> requested_grants(const Request& request) {
  const auto members = members_of(request);
  if (!members) return std::unexpected(members.error());
  KafkaGrants grants;
  for (const auto& member : *members) {
    const std::string_view key = member.key();
    const auto* kind = std::ranges::find(catalog::all_grant_kinds, key, catalog::grant_kind_name);
    const auto* list = member.value().if_string();
    if (kind == catalog::all_grant_kinds.end() || list == nullptr ||
        list->size() > longest_grant_list)
      return std::unexpected(bad_request(fmt::format(
          "'{:.100}' is not accepted: the fields are produce, consume, group and transactional_id, "
          "and each is a string of up to {} bytes with names that are separated by commas",
          key, longest_grant_list)));
    const Result<KafkaGrants> parsed = catalog::parse_grants(*kind, *list);
    if (!parsed)
      return std::unexpected(bad_request(fmt::format("{}: {}", key, parsed.error().text)));
    grants.insert(grants.end(), parsed->begin(), parsed->end());
  }
  if (grants.empty())
    return std::unexpected(bad_request("name at least one topic, group or transactional id"));
  return grants;
}

std::string described_grant(const catalog::KafkaGrant& grant) {
  return fmt::format("{} '{}'", catalog::grant_kind_name(grant.kind), catalog::grant_text(grant));
}

std::expected<catalog::KafkaAccess, Response> edited_access(const catalog::PermissionInfo& present,
                                                            const KafkaGrants& grants,
                                                            GrantEdit edit) {
  const catalog::KafkaAccess before = catalog::KafkaAccess::of(present.write, present.read);
  catalog::KafkaAccess access = before;
  for (const catalog::KafkaGrant& grant : grants) {
    if (edit == GrantEdit::add) {
      if (std::ranges::count(access.grants, grant) == 0) access.grants.push_back(grant);
    } else if (std::ranges::count(before.grants, grant) != 0) {
      std::erase(access.grants, grant);
    } else {
      return std::unexpected(bad_request(
          fmt::format("nothing was revoked, because the user has no grant {} in this virtual host. "
                      "'warrenctl list_kafka_access' shows its grants",
                      described_grant(grant))));
    }
  }
  for (const std::string& pattern : {access.write_pattern(), access.read_pattern()})
    if (const Result<Pattern> compiled = Pattern::compile(pattern); !compiled)
      return std::unexpected(bad_request(
          "nothing was changed, because the grants do not fit into the user's patterns, each of "
          "which may have 4096 bytes. Grant prefixes instead of many names. The error was: " +
          compiled.error().text));
  return access;
}

bool is_still_allowed(const catalog::KafkaAccess& access, const catalog::KafkaGrant& revoked) {
  const auto overlaps = [&](const catalog::KafkaGrant& other) {
    return other.kind == revoked.kind && (other.covers(revoked.name) || revoked.covers(other.name));
  };
  if (std::ranges::any_of(access.grants, overlaps)) return true;
  const std::string& text =
      catalog::is_read_grant(revoked.kind) ? access.other_read : access.other_write;
  if (text.empty()) return false;
  const Pattern other = Pattern::compile_or_nothing(text);
  if (revoked.kind == catalog::GrantKind::group)
    return other.found_in(auth::permission_name(auth::Resource::kafka_group, revoked.name));
  if (revoked.kind == catalog::GrantKind::transactional_id)
    return other.found_in(auth::permission_name(auth::Resource::transactional_id, revoked.name));
  return other.found_in(catalog::partition_name(revoked.name, 0));
}

Response with_remaining_access(Response response, const catalog::KafkaAccess& access,
                               const KafkaGrants& revoked) {
  for (const catalog::KafkaGrant& grant : revoked)
    if (is_still_allowed(access, grant))
      return with_warning(std::move(response),
                          fmt::format("another grant or pattern of the user still allows all or "
                                      "part of {}: see 'warrenctl list_permissions'",
                                      described_grant(grant)));
  return response;
}

// The catalog stores the patterns only if those from which they were derived are still there.
boost::asio::awaitable<Response> edit_kafka_access(Context& context, Request request,
                                                   GrantEdit edit) {
  const auto grants = requested_grants(request);
  if (!grants) co_return grants.error();
  const std::string vhost = request.at("vhost"), user = request.at("user");
  for (int attempt = 0; attempt < max_grant_attempts; ++attempt) {
    const auto snapshot = context.catalog();
    if (!snapshot) co_return error_response(503, "service_unavailable", "this node is starting");
    const catalog::UserInfo* account = snapshot->user(user);
    if (account == nullptr) co_return bad_request("user '" + user + "' does not exist");
    if (!snapshot->vhost_exists(vhost))
      co_return bad_request("vhost '" + vhost + "' does not exist");
    if (!snapshot->allows(catalog::level_6)) co_return bad_request(needs_level);
    const catalog::PermissionInfo* stored = snapshot->permission(user, vhost);
    const catalog::PermissionInfo present = stored != nullptr ? *stored : catalog::PermissionInfo();
    const auto access = edited_access(present, *grants, edit);
    if (!access) co_return access.error();
    catalog::PutPermission put{vhost, user, present.configure, access->write_pattern(),
                               access->read_pattern()};
    put.expected = {present.configure, present.write, present.read};
    // The user may have had three empty patterns for its tags, before the first grant.
    const bool ends_tags = put.deletes() && stored != nullptr && !account->tags.empty();
    Response response = co_await answer_change(context, request, std::move(put));
    if (response.status == 400) continue;  // the patterns are valid, so another change came first
    if (response.status >= 300) co_return response;
    if (ends_tags)
      co_return with_warning(std::move(response),
                             "the user has no grant or pattern left, so it has lost its access to "
                             "this virtual host, where its tags applied. To restore that, run "
                             "'warrenctl set_permissions' with the patterns '^$'");
    if (edit == GrantEdit::remove)
      co_return with_remaining_access(std::move(response), *access, *grants);
    if (response.status == 201 && !account->tags.empty())
      co_return with_warning(std::move(response),
                             "the user had no access to this virtual host, where its tags now "
                             "apply too");
    co_return response;
  }
  co_return error_response(503, "service_unavailable",
                           "nothing was changed, because the user's permissions keep changing");
}

}  // namespace

boost::asio::awaitable<Response> get_kafka_grants(Context& context, Request request) {
  const auto snapshot = context.catalog();
  if (!snapshot) co_return error_response(503, "service_unavailable", "this node is starting");
  const std::string vhost = request.at("vhost"), user = request.at("user");
  if ((!vhost.empty() && !snapshot->vhost_exists(vhost)) ||
      (!user.empty() && snapshot->user(user) == nullptr))
    co_return not_found();
  boost::json::array rows;
  const auto add_rows = [&rows](const catalog::PermissionInfo& permission) {
    const auto access = catalog::KafkaAccess::of(permission.write, permission.read);
    for (const catalog::GrantKind kind : catalog::all_grant_kinds)
      for (const catalog::KafkaGrant& grant : access.grants)
        if (grant.kind == kind)
          rows.push_back(boost::json::object{{"user", permission.user},
                                             {"vhost", permission.vhost},
                                             {"access", catalog::grant_kind_name(kind)},
                                             {"name", catalog::grant_text(grant)}});
  };
  snapshot->for_each_permission(add_rows, vhost, user);
  co_return list_response(request, std::move(rows));
}

boost::asio::awaitable<Response> grant_kafka_access(Context& context, Request request) {
  return edit_kafka_access(context, std::move(request), GrantEdit::add);
}

boost::asio::awaitable<Response> revoke_kafka_access(Context& context, Request request) {
  return edit_kafka_access(context, std::move(request), GrantEdit::remove);
}

std::size_t count_lost_grants(const catalog::PermissionInfo& present, std::string_view write,
                              std::string_view read) {
  const KafkaGrants kept = catalog::KafkaAccess::of(write, read).grants;
  KafkaGrants lost = catalog::KafkaAccess::of(present.write, present.read).grants;
  std::erase_if(lost, [&kept](const auto& grant) { return std::ranges::count(kept, grant) != 0; });
  return lost.size();
}

}  // namespace warren::http
