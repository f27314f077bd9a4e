// CertificateWatch: reloads sets of certificate files when they change, and reports failed reloads
// and expiry. It polls, because Kubernetes and certbot replace symbolic links instead of writing to
// the files. Owned by Node. add() and check() run on the main thread, the others on any.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/tls/material.h"

namespace warren::tls {

struct WatchedCertificate {
  std::string use;  // as given to add()
  Certificate certificate;
  bool is_authority = false;  // it is from cacertfile
};

struct WatchedList {
  std::string use;
  RevocationList list;
};

// What a listener does with the revocation lists in its files.
enum class ListUse : std::uint8_t { none, best_effort, required };

class CertificateWatch {
 public:
  // Puts the material into use, or changes nothing and says why.
  using Apply = std::function<Result<void>(const Material&)>;

  // Reads and applies the files now, and again in check() after each change. `use` is the
  // listener's protocol as RabbitMQ names it: "amqp/ssl", "https", "clustering".
  Result<void> add(std::string use, Files files, Apply apply, ListUse list_use = ListUse::none);
  // Call it at least once a second. It does nothing twice in one second.
  void check(std::int64_t unix_s);

  // All as of the last check(). The certificates are each chain and the CAs that go with it.
  std::vector<std::string> alarms() const;
  std::vector<WatchedCertificate> certificates() const;
  // For each use and issuer, the list that decides.
  std::vector<WatchedList> revocation_lists() const;

 private:
  struct Entry {
    std::string use;
    Files files;
    Apply apply;
    std::string loaded_stamp, seen_stamp;   // versions of the files
    std::vector<Certificate> certificates;  // in use
    ListUse list_use = ListUse::none;
    std::vector<RevocationList> lists;  // in use
    std::string failure;                // of the last reload
    std::int64_t warned_at_s = 0, warned_of_lists_at_s = 0;
  };

  static Result<void> reload(Entry& entry, std::int64_t unix_s);
  static void reload_if_changed(Entry& entry, std::int64_t unix_s);
  static void warn_of_expiry(Entry& entry, std::int64_t unix_s);
  static void warn_of_lists(Entry& entry, std::int64_t unix_s);
  void publish(std::int64_t unix_s);

  std::vector<Entry> entries_;
  std::int64_t checked_at_s_ = 0;
  mutable std::mutex mutex_;  // for the three below
  std::vector<std::string> alarms_;
  std::vector<WatchedCertificate> certificates_;
  std::vector<WatchedList> lists_;
};

}  // namespace warren::tls
