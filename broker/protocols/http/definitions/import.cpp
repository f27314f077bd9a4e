#include "broker/protocols/http/definitions/import.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "broker/config/settings.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/admin/users.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/definitions/comparison.h"
#include "broker/protocols/http/definitions/definition_json.h"
#include "broker/protocols/http/definitions/definitions_text.h"
#include "broker/protocols/http/definitions/dry_run.h"
#include "broker/protocols/http/definitions/file_check.h"
#include "broker/protocols/http/definitions/import_report.h"
#include "broker/protocols/http/definitions/import_steps.h"
#include "broker/protocols/http/definitions/json_scan.h"
#include "broker/protocols/http/definitions/link_guard.h"
#include "broker/protocols/http/definitions/misspelt_keys.h"
#include "broker/protocols/http/definitions/nack_warning.h"
#include "broker/protocols/http/definitions/prune.h"
#include "broker/protocols/http/definitions/well_known_password.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/http/warning.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spawn.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/reactor_context.h"
#include "broker/service/topology/catalog_barrier.h"

namespace warren::http {

namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using asio::awaitable;

// Entries imported concurrently. They share one disk sync, and take a few milliseconds of the
// reactor.
constexpr std::size_t window = 64;
// The SCRAM keys of a password take milliseconds on the thread that also writes listings. The
// workers therefore end after this many passwords, and new ones start when all have ended.
constexpr std::size_t passwords_per_round = 8;
constexpr Milliseconds progress_interval{2000};

bool asks_to_prune(const Request& requester) {
  return requester.query_value("prune") == "true";
}

// A parsed file, or the outline of one whose entries are still text.
struct File {
  std::shared_ptr<const json::object> parsed;
  std::shared_ptr<const DefinitionsText> text;
};

// Iterates over the entries of one kind.
class Entries {
 public:
  Entries() = default;
  Entries(const File& file, std::string_view kind) {
    if (const auto* unparsed = file.text ? file.text->entries(kind) : nullptr) {
      text_.emplace(unparsed->text);
      count_ = unparsed->count;
    } else if (const json::value* all = file.parsed->if_contains(kind); all && all->is_array()) {
      parsed_ = &all->get_array();
      count_ = parsed_->size();
    }
  }

  std::size_t count() const { return count_; }
  std::size_t taken() const { return taken_; }
  // REQUIRES: taken() < count().
  json::object take() {
    ++taken_;
    if (!text_) return (*parsed_)[taken_ - 1].get_object();
    return std::move(parse_json(text_->next())->get_object());
  }

 private:
  const json::array* parsed_ = nullptr;
  std::optional<JsonParts> text_;
  std::size_t count_ = 0, taken_ = 0;
};

// Imports one file, one kind at a time. Shared by the workers, which take the entries in order.
class Import : public std::enable_shared_from_this<Import> {
 public:
  Import(Context& context, runtime::Reactor& reactor, Request requester, File file,
         ImportReport::Form form)
      : context_(context),
        reactor_(reactor),
        requester_(std::move(requester)),
        file_(std::move(file)),
        last_logged_(reactor.now()),
        checks_nacks_(source_counts_nacks(*file_.parsed)),
        report_(form) {
    if (form == ImportReport::Form::dry_run) dry_run_.emplace(context);
    if (asks_to_prune(requester_)) prune_.emplace(context, requester_, report_);
  }

  awaitable<Response> run() {
    if (auto refused = check_sections()) co_return *std::move(refused);
    const auto before = context_.catalog();
    LinkGuard links(context_, requester_);
    if (!dry_run_)
      if (Response done = co_await guard_links(links); done.status >= 300) co_return done;
    for (const ImportKind& kind : import_kinds()) {
      if (dry_run_ && kind.compare == nullptr) continue;
      kind_ = &kind;
      entries_ = Entries(file_, kind.name);
      while (has_work())
        co_await await_value<bool>([this](auto done) { start_workers(std::move(done)); });
    }
    if (prune_) co_await prune();
    // An entry that has timed out may still be applied, and its links must be paused then.
    if (!report_.is_over())
      if (const Response ended = co_await links.end(); ended.status >= 300)
        report_.refuse({"the pause of federation links"}, ended);
    for (const std::string& warning :
         {nack_warning_, links.upstreams_warning(), links.shovels_warning(),
          lockout_warning(before.get(), context_)})
      if (!warning.empty()) report_.warn_first(warning);
    co_return report_.finish(requester_.user.name);
  }

 private:
  awaitable<Response> guard_links(LinkGuard& links) {
    for (const char* kind : {"parameters", "policies", "exchanges", "queues"})
      for (Entries entries(file_, kind); links.needs(kind) && entries.taken() < entries.count();) {
        links.note(kind, entries.take());
        if (entries.taken() % window == 0)
          co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
      }
    co_return co_await links.begin();
  }

  // Catches a misspelt key such as "Queues", or definitions wrapped in another object. Pruning
  // would remove what such a section has, so the import is refused then.
  std::optional<Response> check_sections() {
    for (const auto& [name, value] : *file_.parsed) {
      const auto is_it = [&](const ImportKind& kind) { return name == kind.name; };
      if (!value.is_structured() || name == "metadata" ||
          std::ranges::any_of(import_kinds(), is_it) || (name == "limits" && repeats_limits(value)))
        continue;
      const std::string reason =
          name == "limits" ? "limits belong into the parameter vhost-limits or a vhost's entry"
                           : "it is not a known section of a definitions file";
      if (prune_)
        return bad_request(fmt::format("nothing was imported or pruned because of {}: {}",
                                       json::serialize(name), reason));
      report_.warn(fmt::format("{} is ignored: {}", json::serialize(name), reason));
    }
    if (prune_ && !requester_.part.contains("vhost") && Entries(file_, "vhosts").count() == 0)
      return bad_request(R"(nothing was imported or pruned: list the vhosts to prune in "vhosts")");
    return std::nullopt;
  }

  // The export of one vhost has its limits both at the top level and as a parameter.
  bool repeats_limits(const json::value& limits) const {
    const json::value* parameter =
        limits_parameter_in(*file_.parsed, requester_, requester_.at("vhost"));
    return limits == json::array() || limits == json::object() ||
           (parameter != nullptr && *parameter == limits);
  }

  // A refused entry may be a mistyped version of what would be removed.
  awaitable<void> prune() {
    if (report_.count(ImportAction::refuse) > 0)
      report_.warn_first("nothing is pruned, because the file has entries that are refused");
    else
      co_await (dry_run_ ? prune_->dry_run(dry_run_->policies()) : prune_->run());
  }

  bool has_work() const { return entries_.taken() < entries_.count() && !report_.is_over(); }

  void start_workers(std::move_only_function<void(bool)> done) {
    passwords_ = 0;
    // Vhosts are created one at a time, so that vhost_max is enforced.
    const std::size_t most = kind_->name == std::string_view("vhosts") ? 1
                             : file_.text                              ? file_.text->window(window)
                                                                       : window;
    const auto working = std::make_shared<std::pair<std::size_t, decltype(done)>>(
        std::min(most, entries_.count()), std::move(done));
    for (std::size_t i = 0, count = working->first; i < count; ++i)
      runtime::spawn(reactor_, "import", work(shared_from_this()), [working] {
        if (--working->first == 0) working->second(true);
      });
  }

  static awaitable<void> work(std::shared_ptr<Import> self) {
    while (self->has_work() && self->passwords_ < passwords_per_round) {
      self->log_progress();
      co_await self->import_next();
      // An entry that already exists never suspends, so yield to the reactor's clients.
      co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    }
  }

  awaitable<void> import_next() {
    const std::size_t number = entries_.taken();
    json::object members = entries_.take();
    if (kind_->name == std::string_view("users")) guard_password(members);
    if (members.contains("password")) ++passwords_;
    ImportSteps entry = steps_of(members);
    // Some sections are read several times, and an entry is refused only once.
    if (entry.fault.empty() && kind_->compare != nullptr && kind_->compare != compare_vhost_limits)
      entry.fault = misspelt_key_fault(kind_->name, members);
    ImportedObject object{entry.what, entry.vhost};
    if (object.what.empty()) object.what = fmt::format("entry {} of {}", number + 1, kind_->name);
    if (!entry.fault.empty()) report_.refuse(object, bad_request(entry.fault));
    if (!entry.warning.empty()) report_.warn(fmt::format("{}: {}", object.text(), entry.warning));
    if (entry.fault.empty() && !entry.what.empty()) co_await import_entry(object, entry, members);
    if (prune_ && kind_->compare != nullptr) prune_->note(kind_->name, entry.vhost, entry.members);
    if (checks_nacks_ && nack_warning_.empty())
      nack_warning_ = nack_warning(*context_.catalog(), {kind_->name, entry.vhost, members},
                                   context_.settings.counts_nacks);
  }

  // `members` is the entry as the file has it.
  awaitable<void> import_entry(const ImportedObject& object, ImportSteps& entry,
                               const json::object& members) {
    using enum Comparison::State;
    const Comparison found = compare(entry);
    if (!found.conflict.empty()) report_.add(ImportAction::differs, object, found.conflict);
    // An earlier entry of the same name may be about to change it, and the last entry wins.
    if (entry.steps.empty() || (found.state == same && !running_.contains(object.text())))
      co_return;
    const auto running = running_.insert(object.text());
    bool is_made = false;
    for (ImportSteps::Step& step : entry.steps) {
      Response answer;
      if (dry_run_)
        answer = dry_run_->run(step);
      else
        answer = co_await step.handler(context_, std::move(step.request));
      report_.take_warnings(answer);
      is_made |= answer.status < 400;
      if (answer.status >= 400) report_failure(object, members, answer);
    }
    running_.erase(running);
    if (!is_made || (found.state != missing && found.state != changed)) co_return;
    if (kind_->compare == compare_topic && !is_topic_complete(entry))
      report_.add(ImportAction::differs, object,
                  "its exchange or some of its streams are missing, or belong to something else");
    else
      report_.add(found.state == missing ? ImportAction::create : ImportAction::change, object,
                  found.change);
  }

  // The catalog imports as much of a topic as it has parts for.
  bool is_topic_complete(const ImportSteps& entry) const {
    if (dry_run_) return dry_run_->has_parts_of_topic(entry.vhost, entry.members);
    return compare(entry).state == Comparison::State::same;
  }

  ImportSteps steps_of(const json::object& members) const {
    return kind_->steps({*context_.catalog(), requester_, *file_.parsed,
                         dry_run_ ? &dry_run_->new_vhosts() : nullptr},
                        members);
  }

  Comparison compare(const ImportSteps& entry) const {
    if (kind_->compare == nullptr) return {Comparison::State::changed, "it is raised"};
    return kind_->compare(
        {*context_.catalog(), entry.vhost, entry.members, context_.settings.default_queue_type});
  }

  // A client, or another entry of the same file, may have declared the object in the meantime.
  void report_failure(const ImportedObject& object, const json::object& members,
                      const Response& answer) {
    const ImportSteps again = steps_of(members);
    if (!again.steps.empty() || !again.fault.empty()) return report_.refuse(object, answer);
    if (const std::string conflict = compare(again).conflict; !conflict.empty())
      report_.add(ImportAction::differs, object, conflict);
  }

  // The node's own load_definitions file applies as it is, like its other settings.
  void guard_password(json::object& user) {
    if (requester_.user.name.empty()) return;
    const std::string warning =
        withhold_well_known_password(*context_.catalog(), context_.settings.loopback_users, user);
    if (!warning.empty()) report_.warn_first(warning);
  }

  void log_progress() {
    if (reactor_.now() - last_logged_ < progress_interval) return;
    last_logged_ = reactor_.now();
    runtime::log_info("import: {} of {} {}", entries_.taken(), entries_.count(), kind_->name);
  }

  Context& context_;
  runtime::Reactor& reactor_;
  const Request requester_;
  const File file_;
  const ImportKind* kind_ = nullptr;
  Entries entries_;
  std::multiset<std::string> running_;  // the entries that the workers are importing
  std::size_t passwords_ = 0;           // that the current workers have taken
  BootTime last_logged_;
  const bool checks_nacks_;
  std::string nack_warning_;
  ImportReport report_;
  std::optional<DryRun> dry_run_;
  std::optional<Prune> prune_;
};

awaitable<Response> run_import(Context& context, Request requester, File file,
                               ImportReport::Form form) {
  const auto service = context.service();
  if (!service || !context.catalog())
    co_return refusal({ReplyCode::internal_error, "this node is still starting"});
  // Entries are compared with this node's catalog. It has every confirmed change while the node
  // holds its routing lease, so only a node without one needs an entry in the log.
  const bool may_lag = !service->definitions().may_route();
  const bool is_dry_run = form == ImportReport::Form::dry_run;
  if (may_lag && !is_dry_run) {
    const auto caught_up = co_await await_done<catalog::Outcome>([&](Done<catalog::Outcome> done) {
      context.define(service::catalog_barrier(), std::move(done));
    });
    if (!caught_up) co_return refusal(caught_up.error());
  }
  const auto import = std::make_shared<Import>(context, service->io_reactor(), std::move(requester),
                                               std::move(file), form);
  Response answer = co_await import->run();
  if (may_lag && is_dry_run)
    co_return with_warning(std::move(answer),
                           "this node cannot reach a quorum, so the result may be outdated");
  co_return answer;
}

awaitable<Response> import_body(Context& context, Request request, ImportReport::Form form) {
  for (const char* name : {"prune", "report"})
    if (const auto flag = request.query_value(name); flag && flag != "true" && flag != "false")
      co_return bad_request(fmt::format("{} must be true or false", name));
  const auto catalog = context.catalog();
  const bool of_vhost = request.part.contains("vhost");
  if (of_vhost && catalog && !catalog->vhost_exists(request.at("vhost"))) co_return not_found();
  auto text = co_await aside(
      context, [&request] { return DefinitionsText::scan(std::exchange(request.body, {})); });
  if (!text) co_return bad_request("body " + text.error());
  File file{.text = *std::move(text)};
  if (auto refused =
          co_await reserve_or_refuse(request, file.text->memory_needed(file.text->window(window))))
    co_return *std::move(refused);
  file.parsed = co_await aside(context, [&file] {
    return std::make_shared<const json::object>(file.text->parse_outline());
  });
  Response answer = co_await run_import(context, std::move(request), file, form);
  if (!file.text->has_sections() && answer.headers.empty())
    answer =
        with_warning(std::move(answer), "the file has no definitions, so nothing was imported");
  // Freeing a large file would stall the reactor.
  context.run_aside([file = std::move(file)] {});
  co_return answer;
}

awaitable<Response> post_definitions(Context& context, Request request) {
  if (request.query.contains("dry_run"))
    co_return bad_request("for a dry run, post the file to /api/warren/definitions/preview");
  const auto form = request.query_value("report") == "true" ? ImportReport::Form::rows
                                                            : ImportReport::Form::headers;
  co_return co_await import_body(context, std::move(request), form);
}

// It has a path of its own, because an earlier version would ignore a parameter and import the
// file.
awaitable<Response> preview_definitions(Context& context, Request request) {
  if (const auto vhost = request.query_value("vhost")) request.part["vhost"] = *vhost;
  return import_body(context, std::move(request), ImportReport::Form::dry_run);
}

}  // namespace

std::expected<json::object, std::string> parse_definitions(std::string_view text) {
  if (auto filled = check_not_blank(text); !filled) return std::unexpected(filled.error());
  auto file = parse_json(text);
  if (!file) return std::unexpected("is not valid JSON: " + file.error());
  if (!file->is_object()) return std::unexpected("is not a JSON object");
  if (auto known = check_has_sections(text); !known) return std::unexpected(known.error());
  for (const ImportKind& kind : import_kinds()) {
    const json::value* entries = file->get_object().if_contains(kind.name);
    if (entries == nullptr || entries->is_null()) continue;
    if (!entries->is_array())
      return std::unexpected(fmt::format("is invalid: {} must be an array of objects", kind.name));
    const json::array& all = entries->get_array();
    const auto odd = std::ranges::find_if_not(all, [](const auto& one) { return one.is_object(); });
    if (odd != all.end())
      return std::unexpected(fmt::format("is invalid: entry {} of {} is not an object",
                                         odd - all.begin() + 1, kind.name));
  }
  return std::move(file->get_object());
}

json::object transient_part(std::span<const json::object* const> files) {
  std::set<std::tuple<std::string, std::string, std::string>> transient;  // kind, vhost, name
  json::object part;
  const auto take = [&](const char* kind, const auto& is_transient) {
    for (const json::object* file : files)
      if (const json::value* entries = file->if_contains(kind); entries && entries->is_array())
        for (const json::value& entry : entries->get_array())
          if (is_transient(entry.get_object()))
            part.emplace(kind, json::array()).first->value().get_array().push_back(entry);
  };
  for (const std::string kind : {"exchange", "queue"})
    take((kind + "s").c_str(), [&](const json::object& entry) {
      const bool is_transient = flag_of(entry, "durable").value_or(true) == false ||
                                flag_of(entry, "auto_delete").value_or(false) == true;
      if (is_transient)
        transient.emplace(kind, json_util::text_at(entry, "vhost"),
                          json_util::text_at(entry, "name"));
      return is_transient;
    });
  take("bindings", [&](const json::object& entry) {
    const std::string vhost = json_util::text_at(entry, "vhost");
    const char* kind =
        json_util::text_at(entry, "destination_type") == "exchange" ? "exchange" : "queue";
    return transient.contains({"exchange", vhost, json_util::text_at(entry, "source")}) ||
           transient.contains({kind, vhost, json_util::text_at(entry, "destination")});
  });
  return part;
}

Request internal_requester() {
  Request requester;
  requester.user.tags = {"administrator"};
  return requester;
}

awaitable<Response> import_definitions(Context& context, Request requester,
                                       std::shared_ptr<const json::object> file) {
  return run_import(context, std::move(requester), {std::move(file)}, ImportReport::Form::headers);
}

std::span<const Route> import_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"POST", "definitions", post_definitions, Access::administrator},
      {"POST", "definitions/:vhost", post_definitions, Access::administrator},
      {"POST", "all-configuration", post_definitions, Access::administrator},
      {"POST", "warren/definitions/preview", preview_definitions, Access::administrator,
       Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
