// DefinitionWriter: imports the definitions of a restore, in the steps between which its messages
// are written. Every step can be repeated. Blocking; one thread.
#pragma once

#include <boost/json/object.hpp>
#include <set>
#include <string>
#include <vector>

#include "broker/ctl/backup/restore/restore_plan.h"

namespace warren::ctl::backup {

class DefinitionWriter {
 public:
  DefinitionWriter(const Options& options, const RestorePlan& plan, const Selection& selection)
      : options_(options), plan_(plan), selection_(selection) {}

  Checked<> write_vhosts();
  // With their exchanges, policies and parameters.
  Checked<> write_queues();
  // Except those of the event and log exchanges, which would report the restore itself ahead of the
  // restored messages.
  Checked<> write_bindings();
  // Returns a sentence for each that the target cannot have.
  Checked<std::vector<std::string>> write_system_bindings();
  // Returns the entries of the user who runs this command. They must be imported last, because they
  // can change that user's password or tags.
  Checked<boost::json::object> write_accounts();
  // A full restore deletes a default administrator such as guest, unless the backup has that user
  // or its password was changed. The user who runs this command can only be deleted last.
  enum class Whose : bool { others, caller };
  Checked<> delete_default_users(Whose whose) const;

 private:
  Checked<> import_rows(const char* kind, const boost::json::array& rows);
  boost::json::array sufficient_queue_limits() const;

  const Options& options_;
  const RestorePlan& plan_;
  const Selection& selection_;
  std::set<std::string> warned_;
};

}  // namespace warren::ctl::backup
