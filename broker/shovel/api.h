// Api: a broker's HTTP API, RabbitMQ's or Warren's, as one account uses it. Its calls block. The
// transport is its maker's.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "broker/shovel/json_fields.h"
#include "broker/shovel/uri.h"

namespace warren::shovel {

struct Api {
  struct Request {
    std::string method, path, body;
  };
  struct Answer {
    unsigned status = 0;
    json::value body;
    std::vector<std::string> warnings = {};  // Warren's: what it left out or took otherwise
  };

  std::string name;  // for errors: "the source's HTTP API"
  Account account;
  std::function<Outcome<Answer>(const Account&, const Request&)> send;

  // `path` is below /api/. Any status is an answer.
  Outcome<Answer> ask(std::string method, const std::string& path,
                      const json::value& body = {}) const;
  // A refusal is a fault, with its reason.
  Outcome<json::value> get(const std::string& path) const;
  Outcome<> put(const std::string& path, const json::value& body) const;
  // It is no fault that there was none.
  Outcome<> remove(const std::string& path) const;
};

}  // namespace warren::shovel
