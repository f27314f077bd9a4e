// Which requests make one entry of a definitions file. They are the API's own, with the defaults of
// RabbitMQ's import. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <span>
#include <string>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

struct ImportSteps {
  struct Step {
    DefinitionHandler* handler = nullptr;
    Request request;
  };
  std::string what;         // "queue 'q'"; empty: the entry has no name
  std::string vhost;        // empty: it belongs to none
  std::string fault;        // why it is refused
  std::string warning;      // what of it is left out, and why
  std::vector<Step> steps;  // in this order; none: it is passed over
};

// One array of the file.
struct ImportKind {
  const char* name;
  // `asker`: without a body.
  ImportSteps (*steps)(const catalog::Snapshot& catalog, const Request& asker,
                       const boost::json::object& file, const boost::json::object& entry);
};

// In the order in which they need each other.
std::span<const ImportKind> import_kinds();

}  // namespace warren::http
