// StartImport: the definitions that `load_definitions` names, and those that the settings give the
// first vhost, imported before a node serves. The catalog keeps the hash of what was imported last,
// and names the one node that is importing. Owned by Node::start; the main thread.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/command.h"
#include "broker/protocols/http/definitions.h"
#include "broker/runtime/reactor.h"

namespace warren {

class StartImport {
 public:
  struct Node {
    http::Definitions& definitions;
    runtime::Reactor& reactor;  // the HTTP API's
    NodeId self;
    std::function<bool()> keep_trying;
  };

  // A file, or the files of a folder by their names. An empty path: nothing is to be imported.
  // The error names the file, and the line or the entry.
  static Result<StartImport> read(const std::string& path);

  // With definitions to import, a new cluster gets no default user.
  void prepare(catalog::Found& found) const;
  // Returns when the cluster has these definitions. The error names the entries that were refused.
  Result<void> run(const Node& node) const;

 private:
  struct File {
    std::string path;
    std::shared_ptr<const boost::json::object> content;
  };

  Result<bool> take_turn(const Node& node) const;
  Result<void> import_files(const Node& node) const;
  void import_passing_part(const Node& node) const;

  std::vector<File> files_;
  std::string hash_;  // as JSON; empty: there is no path
};

}  // namespace warren
