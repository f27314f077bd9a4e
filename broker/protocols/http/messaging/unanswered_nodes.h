// UnansweredNodes: warns that a response about clients does not cover a slow or silent node. The
// status stays the same, as in RabbitMQ. It lives in the frame of the handler that awaits the
// query.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "broker/inspect/scope.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

class UnansweredNodes {
 public:
  inspect::OnUnanswered recorder() {
    return [this](std::vector<std::string> names) { names_ = std::move(names); };
  }

  // Each warning begins with the node's name, which warrenctl relies on.
  Response add_warnings(Response response) const {
    for (const std::string& name : names_)
      response.headers.emplace_back(warning_header,
                                    name + " did not answer, so its clients are not included");
    return response;
  }

 private:
  std::vector<std::string> names_;
};

}  // namespace warren::http
