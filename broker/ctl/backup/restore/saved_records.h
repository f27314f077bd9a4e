// SavedRecords: the indexes of a backup that a restore needs, and the contents that they refer to.
// Blocking, and immutable: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/ctl/backup/content_store.h"
#include "broker/ctl/backup/folder.h"
#include "broker/ctl/backup/restore/restore_plan.h"
#include "broker/queue/backup/backup_records.h"

namespace warren::ctl::backup {

class SavedRecords {
 public:
  // `indexes` are all those of the manifest. `folder` and `plan` must outlive this object.
  SavedRecords(const Folder& folder, std::string name, const boost::json::array& indexes,
               const RestorePlan& plan);

  // The indexes of each group, in the order of the manifest.
  const std::vector<boost::json::array>& groups() const { return groups_; }
  Checked<> verify() const;

  // Visits the records that have a destination, in order, until `visit` fails. Their views are
  // valid only during the call.
  using Visit = std::function<Checked<>(const Destination&, queue::IndexRecord&)>;
  Checked<> read(const boost::json::value& index, const Visit& visit) const;
  Checked<std::unique_ptr<ContentStore>> contents_of(const boost::json::value& index) const;

 private:
  const Folder& folder_;
  const std::string name_;
  const RestorePlan& plan_;
  std::vector<boost::json::array> groups_;
};

}  // namespace warren::ctl::backup
