// StartupImport: imports, before a node serves, the definitions that `load_definitions` names and
// those that the settings give the first vhost. The catalog records the hash of the last import and
// the one node that is importing. Owned by Node::start; main thread.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "broker/catalog/commands/command.h"
#include "broker/runtime/reactor.h"

namespace warren {

namespace config {
struct Settings;
}
namespace http {
struct Context;
}

class NodeDefinitions;

class StartupImport {
 public:
  struct Node {
    const config::Settings& settings;
    NodeDefinitions& definitions;
    http::Context& api;         // files are imported as by POST /api/definitions
    runtime::Reactor& reactor;  // the HTTP API's
    NodeId self;
    std::function<bool()> keep_trying;
  };

  // Reads a file, or the files of a directory in name order. An empty path imports nothing. An
  // error names the file, and the line or the entry.
  static Result<StartupImport> read(const std::string& path);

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
  Result<void> import_transient_part(const Node& node) const;

  std::vector<File> files_;
  std::string hash_;  // as JSON; empty: there is no path
};

}  // namespace warren
