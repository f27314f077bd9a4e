#include "broker/peers/tls/tls_links.h"

#include <utility>

namespace warren::peers {

namespace {
// Far more than a cluster has nodes. A forgotten entry costs one handshake.
constexpr std::size_t max_links = 1024;
constexpr std::chrono::seconds lasting_failure{1};
// After this time without another attempt, the address is no longer in use.
constexpr auto stale_failure = 3 * TlsLinks::probe_interval;
}  // namespace

TlsLinks::Link& TlsLinks::at(const std::string& address) {
  if (links_.size() >= max_links && !links_.contains(address)) links_.clear();
  return links_[address];
}

void TlsLinks::on_tls_success(const std::string& address) {
  at(address) = {.works = true};
}

void TlsLinks::on_tls_failure(const std::string& address, std::string reason, Time now) {
  Link& link = at(address);
  if (link.failure.empty() || now - link.last_failure >= stale_failure) link.first_failure = now;
  link.last_failure = now;
  link.failure = std::move(reason);
  link.works = false;
  link.needs_plain = true;
}

void TlsLinks::on_unreachable(const std::string& address, bool try_plain) {
  Link& link = at(address);
  link = {.needs_plain = try_plain, .next_probe = link.next_probe};
}

void TlsLinks::on_plain_failure(const std::string& address) {
  at(address).needs_plain = false;
}

void TlsLinks::on_reload() {
  for (auto& [address, link] : links_) {
    link.works = false;
    link.next_probe = {};
  }
}

bool TlsLinks::works(const std::string& address) const {
  const auto link = links_.find(address);
  return link != links_.end() && link->second.works;
}

bool TlsLinks::needs_plain(const std::string& address) const {
  const auto link = links_.find(address);
  return link != links_.end() && link->second.needs_plain;
}

bool TlsLinks::take_probe(const std::string& address, Time now) {
  Link& link = at(address);
  if (link.works || now < link.next_probe) return false;
  link.next_probe = now + probe_interval;
  return true;
}

std::map<std::string, std::string> TlsLinks::lasting_failures(Time now) const {
  std::map<std::string, std::string> failures;
  for (const auto& [address, link] : links_)
    if (!link.failure.empty() && link.last_failure - link.first_failure >= lasting_failure &&
        now - link.last_failure < stale_failure)
      failures[address] = link.failure;
  return failures;
}

}  // namespace warren::peers
