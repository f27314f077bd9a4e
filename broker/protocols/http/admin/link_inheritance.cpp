#include "broker/protocols/http/admin/link_inheritance.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/level_6.h"
#include "broker/federation/link_record.h"
#include "broker/federation/link_spec.h"
#include "broker/federation/links.h"
#include "broker/federation/record_book.h"
#include "broker/federation/upstream.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/runtime/reactor.h"
#include "broker/service/reactor_context.h"

namespace warren::http {

namespace {

// These share one disk sync.
constexpr std::size_t record_writes_at_once = 64;

std::vector<federation::LinkRecord> inherited_records(const catalog::Snapshot& catalog,
                                                      federation::LinkSpec spec,
                                                      const boost::json::array& links) {
  std::vector<federation::LinkRecord> records;
  for (const boost::json::value& link : links) {
    const std::string known_as = json_util::text_at(link, "known_as");
    spec.name = json_util::text_at(link, "exchange");
    spec.source = json_util::text_at(link, "upstream_exchange");
    if (!spec.name.empty()) {
      records.push_back(federation::LinkRecord::of(spec, known_as));
      continue;
    }
    for (const auto& [key, one] : federation::links_of(catalog))
      if (one.kind == federation::LinkKind::exchange && one.vhost == spec.vhost &&
          one.upstream_name == spec.upstream_name)
        records.push_back(federation::LinkRecord::of(one, known_as));
  }
  return records;
}

std::vector<catalog::Command> inheritance_commands(const catalog::Snapshot& catalog,
                                                   const federation::LinkSpec& spec,
                                                   const boost::json::array& links) {
  const auto book = federation::RecordBook::of(catalog);
  std::vector<catalog::Command> commands;
  for (const federation::LinkRecord& record : inherited_records(catalog, spec, links)) {
    if (record.cluster_name.empty() || record.uris.empty()) continue;
    for (const std::string& name : book.names_replaced_by(record))
      commands.emplace_back(catalog::DeleteParameter{"", catalog::internal_component, name});
    if (!book.records().contains(record.name()))
      commands.emplace_back(
          catalog::PutParameter{"", catalog::internal_component, record.name(), record.text()});
  }
  return commands;
}

// Returns the last failure, or 204.
boost::asio::awaitable<Response> apply_together(Context& context, runtime::Reactor& reactor,
                                                std::vector<catalog::Command> commands) {
  return await_value<Response>([&context, &reactor, commands = std::move(commands)](auto done) {
    struct Batch {
      std::size_t left = 0;
      decltype(done) on_end;
      Response answer{204, nullptr};
    };
    const auto batch = std::make_shared<Batch>(commands.size(), std::move(done));
    const auto on_outcome = [batch](const Result<catalog::Outcome>& outcome) {
      if (!outcome) batch->answer = refusal(outcome.error());
      if (--batch->left == 0) batch->on_end(batch->answer);
    };
    for (const catalog::Command& command : commands)
      context.define(command, runtime::posting<Result<catalog::Outcome>>(reactor, on_outcome));
  });
}

}  // namespace

InheritableLinks inheritable_links(const catalog::Snapshot& catalog) {
  InheritableLinks links;
  const auto book = federation::RecordBook::of(catalog);
  for (const auto& [name, record] : book.records())
    links[{record.vhost, record.upstream_name}].push_back(
        boost::json::object{{"exchange", record.exchange},
                            {"upstream_exchange", record.upstream_exchange},
                            {"known_as", record.cluster_name}});
  return links;
}

boost::asio::awaitable<Response> inherit_links(Context& context, Request request,
                                               boost::json::value upstream,
                                               boost::json::array links) {
  const auto service = context.service();
  if (!service) co_return refusal({ReplyCode::internal_error, "this node is still starting"});
  const federation::LinkSpec spec{
      .vhost = request.at("vhost"),
      .upstream_name = request.at("name"),
      .upstream = federation::read_upstream(request.at("name"), upstream)};
  const auto catalog = context.catalog();
  const auto commands =
      co_await aside(context, [&] { return inheritance_commands(*catalog, spec, links); });
  for (std::span rest = commands; !rest.empty();) {
    const auto some = rest.first(std::min(rest.size(), record_writes_at_once));
    rest = rest.subspan(some.size());
    const Response done =
        co_await apply_together(context, service->io_reactor(), {some.begin(), some.end()});
    if (done.status >= 300) co_return done;
  }
  co_return Response{204, nullptr};
}

bool rename_loses_backlog(const catalog::Snapshot& catalog) {
  return !catalog.allows(catalog::level_6) &&
         std::ranges::any_of(catalog.parameters().all(), [](const catalog::ParameterInfo* one) {
           return one->component == catalog::internal_component &&
                  one->name.starts_with(federation::LinkRecord::prefix);
         });
}

}  // namespace warren::http
