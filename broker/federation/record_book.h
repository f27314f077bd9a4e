// RecordBook: the catalog's link records, and what is to be done with each. A wrong deletion loses
// an upstream's backlog, so a record that may still be in use is kept. Pure: any thread, one at a
// time.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/federation/link_record.h"
#include "broker/federation/links.h"

namespace warren::federation {

enum class RecordFate : std::uint8_t {
  keep,      // its link is defined, or another link may yet turn out to use the same queue
  refresh,   // its link's account or cleanup mode has changed: store record_for() that link
  forget,    // delete only the record: the queue is to be kept, or another link has taken it over
  clean_up,  // delete the upstream's resources, and then the record
};

class RecordBook {
 public:
  using Records = std::map<std::string, LinkRecord, std::less<>>;  // by name

  static RecordBook of(const catalog::Snapshot& catalog);

  void put(std::string name, LinkRecord record) { records_[std::move(name)] = std::move(record); }
  void erase(const std::string& name) { records_.erase(name); }
  const Records& records() const { return records_; }

  // The link's definition, with what its stored record says that it has declared. Only a link
  // that continues no stored one gets `cluster_name`.
  LinkRecord record_for(const LinkSpec& spec, const std::string& cluster_name) const;
  // True if a restore or a migration has stored a record for the link, which has yet to connect.
  bool inherits_queue(const LinkSpec& spec) const;
  // The records that give the same link another cluster name. Delete them before it is stored.
  std::vector<std::string> names_replaced_by(const LinkRecord& record) const;
  RecordFate fate_of(const LinkRecord& record, const Links& links,
                     const std::string& cluster_name) const;
  // The records whose fate may change with this link or its record: those of the same exchange.
  std::vector<std::string> names_related_to(std::string_view link_key) const;

 private:
  std::string cluster_name_for(LinkRecord record) const;

  Records records_;
};

}  // namespace warren::federation
