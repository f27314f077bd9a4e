#include "broker/protocols/http/reference.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "broker/protocols/http/routes.h"

namespace warren::http {

Response reference_page() {
  std::map<std::string_view, std::set<std::string_view>> methods;
  for (const Route& route : listing_routes())
    methods[route.pattern].insert("GET");
  for (const auto routes : {definition_routes(), node_routes()})
    for (const DefinitionRoute& route : routes)
      methods[route.pattern].insert(route.method);
  Response page;
  page.headers.emplace_back("Content-Type", "text/html; charset=utf-8");
  page.text =
      "<!doctype html>\n<title>Warren's HTTP API</title>\n<h1>Warren's HTTP API</h1>\n"
      "<p>Requests and answers are those of RabbitMQ 4.2. A part such as <code>:vhost</code> "
      "stands for a name, percent-encoded: <code>/</code> is <code>%2F</code>.</p>\n<table>\n";
  for (const auto& [pattern, taken] : methods)
    page.text += fmt::format("<tr><td><code>/api/{}</code></td><td>{}</td></tr>\n", pattern,
                             fmt::join(taken, " "));
  page.text += "</table>\n";
  return page;
}

}  // namespace warren::http
