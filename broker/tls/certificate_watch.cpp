#include "broker/tls/certificate_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "broker/runtime/log.h"

namespace warren::tls {

namespace {

constexpr std::int64_t day_s = 86'400;
// Less than the 30 days before expiry at which certbot and cert-manager renew.
constexpr std::int64_t expiry_notice_s = 21 * day_s;
constexpr std::int64_t list_warning_period_s = 3600;
constexpr std::size_t max_private_authorities = 16;

// A system's bundle always has some expired CAs. Of those, only the chain's own issuers matter.
std::vector<Certificate> certificates_in_use(const Material& material) {
  std::vector<Certificate> all = material.chain;
  for (const Certificate& authority : material.authorities)
    if (material.authorities.size() <= max_private_authorities ||
        std::ranges::any_of(material.chain, [&](const Certificate& one) {
          return one.names.issuer == authority.names.subject;
        }))
      all.push_back(authority);
  return all;
}

std::string validity_text(const Certificate& one, std::int64_t unix_s) {
  const std::string name = fmt::format("{}: the certificate {}", one.file, one.names.subject);
  if (unix_s < one.not_before_s)
    return fmt::format("{} is not valid before {}", name, format_time(one.not_before_s));
  return fmt::format("{} {} at {}", name, unix_s < one.not_after_s ? "expires" : "expired",
                     format_time(one.not_after_s));
}

// A directory may keep an issuer's old lists. Clients are accepted while any of them is valid.
std::vector<RevocationList> deciding_lists(const std::vector<RevocationList>& all,
                                           std::int64_t unix_s) {
  const auto rank = [unix_s](const RevocationList* list) {
    return std::pair(list->is_valid_at(unix_s), list->next_update_s);
  };
  std::map<std::string_view, const RevocationList*> by_issuer;
  for (const RevocationList& list : all) {
    const RevocationList*& best = by_issuer[list.issuer];
    if (best == nullptr || rank(best) < rank(&list)) best = &list;
  }
  std::vector<RevocationList> lists;
  lists.reserve(by_issuer.size());
  for (const auto& [issuer, list] : by_issuer)
    lists.push_back(*list);
  return lists;
}

void log_loaded(const char* verb, const std::string& use, const std::vector<Certificate>& all) {
  if (all.empty()) return;
  runtime::log_info("{} the certificate for {} from {}: {}, valid until {}", verb, use,
                    all.front().file, all.front().names.subject,
                    format_time(all.front().not_after_s));
}

}  // namespace

Result<void> CertificateWatch::add(std::string use, Files files, Apply apply, ListUse list_use) {
  const std::string stamp = stamp_of(files);
  const Result<Material> material = read_material(files);
  if (!material) return std::unexpected(material.error());
  if (auto applied = apply(*material); !applied) return applied;
  log_loaded("loaded", use, material->chain);
  entries_.push_back({std::move(use), std::move(files), std::move(apply), stamp, stamp,
                      certificates_in_use(*material), list_use});
  if (list_use != ListUse::none) entries_.back().lists = material->revocation_lists;
  checked_at_s_ = 0;
  return {};
}

void CertificateWatch::check(std::int64_t unix_s) {
  if (std::exchange(checked_at_s_, unix_s) == unix_s) return;
  for (Entry& entry : entries_) {
    reload_if_changed(entry, unix_s);
    warn_of_expiry(entry, unix_s);
    warn_of_lists(entry, unix_s);
  }
  publish(unix_s);
}

Result<void> CertificateWatch::reload(Entry& entry, std::int64_t unix_s) {
  const Result<Material> material = read_material(entry.files);
  if (!material) return std::unexpected(material.error());
  if (!material->chain.empty() && !material->chain.front().is_valid_at(unix_s) &&
      entry.certificates.front().is_valid_at(unix_s))
    return fail(ReplyCode::internal_error, validity_text(material->chain.front(), unix_s));
  if (auto applied = entry.apply(*material); !applied) return applied;
  entry.certificates = certificates_in_use(*material);
  if (entry.list_use != ListUse::none) entry.lists = material->revocation_lists;
  entry.warned_at_s = entry.warned_of_lists_at_s = 0;
  log_loaded("reloaded", entry.use, entry.certificates);
  return {};
}

// Files are read once they are the same in two checks, because a pair is not replaced atomically.
// A failed reload is repeated: its cause may be the date, or a lack of descriptors.
void CertificateWatch::reload_if_changed(Entry& entry, std::int64_t unix_s) {
  const std::string stamp = stamp_of(entry.files);
  if (std::exchange(entry.seen_stamp, stamp) != stamp) return;
  const Result<void> result = stamp == entry.loaded_stamp ? Result<void>() : reload(entry, unix_s);
  entry.failure = result ? std::string() : result.error().text;
  if (result) entry.loaded_stamp = stamp;
}

void CertificateWatch::warn_of_expiry(Entry& entry, std::int64_t unix_s) {
  if (unix_s - entry.warned_at_s < day_s) return;
  for (const Certificate& one : entry.certificates) {
    if (one.not_after_s - unix_s > expiry_notice_s) continue;
    runtime::log_warning("{}. It is used for {}: renew it", validity_text(one, unix_s), entry.use);
    entry.warned_at_s = unix_s;
  }
}

void CertificateWatch::warn_of_lists(Entry& entry, std::int64_t unix_s) {
  if (unix_s - entry.warned_of_lists_at_s < list_warning_period_s) return;
  for (const RevocationList& list : deciding_lists(entry.lists, unix_s)) {
    if (!list.is_due_at(unix_s)) continue;
    runtime::log_warning("{}. It is used for {}: install a new one", list.state_at(unix_s),
                         entry.use);
    entry.warned_of_lists_at_s = unix_s;
  }
}

void CertificateWatch::publish(std::int64_t unix_s) {
  std::vector<std::string> raised;
  std::vector<WatchedCertificate> in_use;
  std::vector<WatchedList> lists;
  for (const Entry& entry : entries_) {
    if (!entry.failure.empty())
      raised.push_back(fmt::format(
          "Cannot reload the certificate files for {}, so the previous ones stay in use: {}",
          entry.use, entry.failure));
    for (const Certificate& one : entry.certificates) {
      in_use.push_back({entry.use, one, one.file != entry.files.certfile});
      if (!one.is_valid_at(unix_s))
        raised.push_back(fmt::format("{}. It is used for {}: replace it",
                                     validity_text(one, unix_s), entry.use));
    }
    for (const RevocationList& list : deciding_lists(entry.lists, unix_s)) {
      lists.push_back({entry.use, list});
      if (entry.list_use == ListUse::required && !list.is_valid_at(unix_s))
        raised.push_back(fmt::format(
            "{}, so {} refuses all client certificates from that CA. Install a current list",
            list.state_at(unix_s), entry.use));
    }
  }
  for (const std::string& alarm : raised)
    if (std::ranges::count(alarms_, alarm) == 0) runtime::log_error("{}", alarm);
  const std::lock_guard lock(mutex_);
  alarms_ = std::move(raised);
  certificates_ = std::move(in_use);
  lists_ = std::move(lists);
}

std::vector<std::string> CertificateWatch::alarms() const {
  const std::lock_guard lock(mutex_);
  return alarms_;
}

std::vector<WatchedCertificate> CertificateWatch::certificates() const {
  const std::lock_guard lock(mutex_);
  return certificates_;
}

std::vector<WatchedList> CertificateWatch::revocation_lists() const {
  const std::lock_guard lock(mutex_);
  return lists_;
}

}  // namespace warren::tls
