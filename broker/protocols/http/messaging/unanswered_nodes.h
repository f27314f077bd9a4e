// UnansweredNodes: warns that a response about clients does not cover a slow or silent node. The
// status stays the same, as in RabbitMQ. It lives in the frame of the handler that awaits the
// query.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/inspect/scope.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

class UnansweredNodes {
 public:
  inspect::OnUnanswered recorder() {
    return [this](const std::vector<std::string>& names) { names_ = {names.begin(), names.end()}; };
  }
  void add(const std::string& name) { names_.insert(name); }
  const std::set<std::string>& names() const { return names_; }

  // Each warning begins with the node's name, which warrenctl relies on.
  Response add_warnings(Response response,
                        std::string_view result = "its clients are not included") const {
    for (const std::string& name : names_)
      response.headers.emplace_back(warning_header,
                                    name + " did not answer, so " + std::string(result));
    return response;
  }

 private:
  std::set<std::string> names_;
};

}  // namespace warren::http
