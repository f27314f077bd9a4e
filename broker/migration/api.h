// Api: a client of RabbitMQ's or Warren's HTTP API, logged in with one account. The creator
// supplies the transport. Calls block.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "broker/migration/types.h"

namespace warren::migration {

struct Api {
  struct Request {
    std::string method, path, body;
    std::chrono::seconds timeout{600};  // exporting many queues is slow
  };
  struct Response {
    unsigned status = 0;
    json::value body;
    std::vector<std::string> warnings = {};  // from Warren: what an import ignored or changed
    std::string bytes = {};                  // the unparsed body
  };

  std::string name;  // for errors: "the source's HTTP API"
  Account account;
  std::function<Outcome<Response>(const Account&, const Request&)> send;

  // `path` is relative to /api/. Every HTTP status counts as a response, not as an error.
  Outcome<Response> request(std::string method, const std::string& path,
                            const json::value& body = {}) const;
  // These fail on an error status, with the broker's reason.
  Outcome<json::value> get(const std::string& path) const;
  Outcome<> put(const std::string& path, const json::value& body) const;
  // Succeeds if the resource does not exist.
  Outcome<> remove(const std::string& path) const;
  // For bodies that are not JSON.
  Outcome<Response> exchange(std::string method, const std::string& path, std::string body) const;

  // Describes a response with an error status.
  std::string error_of(const std::string& path, const Response& response) const;
};

}  // namespace warren::migration
