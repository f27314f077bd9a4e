#include "broker/protocols/http/import.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <set>
#include <tuple>
#include <utility>

#include "broker/protocols/http/aside.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/import_steps.h"
#include "broker/protocols/http/warning.h"
#include "broker/runtime/spawn.h"
#include "broker/service/broker.h"

namespace warren::http {

namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using asio::awaitable;

// Entries in flight. They share a sync, and their work is a few milliseconds of one turn.
constexpr std::size_t window = 64;
constexpr Milliseconds tell_progress_every{2000};

// The log gets every line. The answer has the status of the first refusal, and the first lines.
class Report {
 public:
  void refuse(const std::string& what, const Response& answer) {
    const json::object said = answer.body.is_object() ? answer.body.get_object() : json::object();
    const std::string line = fmt::format("{}: {}", what, text_of(said, "reason"));
    runtime::log_warning("import: {}", line);
    if (++refused_ == 1) {
      // What an entry names is missing, not the address.
      const Response first = answer.status == 404
                                 ? bad_request(line)
                                 : error_response(answer.status, text_of(said, "error"), line);
      answer_.status = first.status;
      answer_.body = first.body;
    } else if (refused_ <= most_refusals + 1) {
      answer_.body.at("reason").as_string().append("\n").append(
          refused_ <= most_refusals ? line : "and more: see the node's log");
    }
    // Without a majority each further entry would wait in vain.
    if (answer.status == 503) answer_.status = 503;
  }
  void warn(std::string line) {
    if (answer_.headers.size() > most_warnings) return;
    if (answer_.headers.size() == most_warnings) line = "and more: see the node's log";
    answer_.headers.emplace_back(warning_header, std::move(line));
  }
  bool is_over() const { return answer_.status == 503; }
  std::size_t refused() const { return refused_; }
  const Response& answer() const { return answer_; }

 private:
  static constexpr std::size_t most_refusals = 100;
  static constexpr std::size_t most_warnings = 12;  // clients take 8 KiB of headers
  Response answer_{204, nullptr};
  std::size_t refused_ = 0;
};

// One file, kind after kind. Shared by the workers, which take a kind's entries in their order.
class Import : public std::enable_shared_from_this<Import> {
 public:
  Import(Definitions& definitions, runtime::Reactor& reactor, Request asker,
         std::shared_ptr<const json::object> file)
      : definitions_(definitions),
        reactor_(reactor),
        asker_(std::move(asker)),
        file_(std::move(file)),
        told_(reactor.now()) {}

  awaitable<Response> run() {
    warn_of_unknown_kinds();
    for (const ImportKind& kind : import_kinds()) {
      const json::value* entries = file_->if_contains(kind.name);
      if (entries == nullptr || !entries->is_array() || entries->get_array().empty()) continue;
      kind_ = &kind;
      entries_ = &entries->get_array();
      next_ = 0;
      co_await await_value<bool>([this](auto done) { start_workers(std::move(done)); });
    }
    runtime::log_info("import: {} definitions made or changed{}, {} refused", made_,
                      asker_.login.user.empty() ? "" : " by " + asker_.login.user,
                      report_.refused());
    co_return report_.answer();
  }

 private:
  // A misspelt "Queues", or a file that lies inside another object.
  void warn_of_unknown_kinds() {
    for (const auto& [name, value] : *file_) {
      const auto is_it = [&](const ImportKind& kind) { return name == kind.name; };
      if (!value.is_structured() || name == "metadata" || name == "limits" ||
          std::ranges::any_of(import_kinds(), is_it))
        continue;
      const std::string line =
          fmt::format("{} is passed over: definitions have no such part", json::serialize(name));
      runtime::log_warning("import: {}", line);
      report_.warn(line);
    }
  }

  void start_workers(std::move_only_function<void(bool)> done) {
    // Each new vhost must count those before it, for vhost_max.
    const std::size_t most = kind_->name == std::string_view("vhosts") ? 1 : window;
    const auto working = std::make_shared<std::pair<std::size_t, decltype(done)>>(
        std::min(most, entries_->size()), std::move(done));
    for (std::size_t i = 0, count = working->first; i < count; ++i)
      runtime::spawn(reactor_, "import", work(shared_from_this()), [working] {
        if (--working->first == 0) working->second(true);
      });
  }

  static awaitable<void> work(std::shared_ptr<Import> self) {
    while (self->next_ < self->entries_->size() && !self->report_.is_over()) {
      self->tell_progress();
      co_await self->import_entry(self->next_++);
      // An entry that stands already waits for nothing, and clients need their turn.
      co_await asio::post(co_await asio::this_coro::executor, asio::use_awaitable);
    }
  }

  awaitable<void> import_entry(std::size_t number) {
    ImportSteps entry =
        kind_->steps(*definitions_.catalog(), asker_, *file_, (*entries_)[number].get_object());
    std::string what = entry.what;
    if (what.empty()) what = fmt::format("entry {} of {}", number + 1, kind_->name);
    if (!entry.vhost.empty()) what += fmt::format(" in vhost '{}'", entry.vhost);
    if (!entry.fault.empty()) report_.refuse(what, bad_request(entry.fault));
    if (!entry.warning.empty()) {
      runtime::log_warning("import: {}: {}", what, entry.warning);
      report_.warn(fmt::format("{}: {}", what, entry.warning));
    }
    for (ImportSteps::Step& step : entry.steps) {
      const Response answer = co_await step.handler(definitions_, std::move(step.request));
      for (const auto& [name, text] : answer.headers)
        if (name == warning_header) report_.warn(text);
      if (answer.status < 400)
        ++made_;
      else if (!stands(number))
        report_.refuse(what, answer);
    }
  }

  // A client, or the same file, may have declared it meanwhile.
  bool stands(std::size_t number) const {
    const ImportSteps again =
        kind_->steps(*definitions_.catalog(), asker_, *file_, (*entries_)[number].get_object());
    return again.steps.empty() && again.fault.empty();
  }

  void tell_progress() {
    if (reactor_.now() - told_ < tell_progress_every) return;
    told_ = reactor_.now();
    runtime::log_info("import: {} of {} {}", next_, entries_->size(), kind_->name);
  }

  Definitions& definitions_;
  runtime::Reactor& reactor_;
  const Request asker_;
  const std::shared_ptr<const json::object> file_;
  const ImportKind* kind_ = nullptr;
  const json::array* entries_ = nullptr;
  std::size_t next_ = 0, made_ = 0;
  BootTime told_;
  Report report_;
};

}  // namespace

std::expected<json::object, std::string> parse_definitions(std::string_view text) {
  auto file = parse_json(text);
  if (!file) return std::unexpected("is no JSON: " + file.error());
  if (!file->is_object()) return std::unexpected("is no JSON object");
  for (const ImportKind& kind : import_kinds()) {
    const json::value* entries = file->get_object().if_contains(kind.name);
    if (entries == nullptr || entries->is_null()) continue;
    if (!entries->is_array())
      return std::unexpected(fmt::format("is wrong: {} must be an array of objects", kind.name));
    const json::array& all = entries->get_array();
    const auto odd = std::ranges::find_if_not(all, [](const auto& one) { return one.is_object(); });
    if (odd != all.end())
      return std::unexpected(
          fmt::format("is wrong: entry {} of {} is no object", odd - all.begin() + 1, kind.name));
  }
  return std::move(file->get_object());
}

json::object passing_part(std::span<const json::object* const> files) {
  std::set<std::tuple<std::string, std::string, std::string>> passing;  // kind, vhost, name
  json::object part;
  const auto take = [&](const char* kind, const auto& passes) {
    for (const json::object* file : files)
      if (const json::value* entries = file->if_contains(kind); entries && entries->is_array())
        for (const json::value& entry : entries->get_array())
          if (passes(entry.get_object()))
            part.emplace(kind, json::array()).first->value().get_array().push_back(entry);
  };
  for (const std::string kind : {"exchange", "queue"})
    take((kind + "s").c_str(), [&](const json::object& entry) {
      const bool passes = flag_of(entry, "durable").value_or(true) == false ||
                          flag_of(entry, "auto_delete").value_or(false) == true;
      if (passes) passing.emplace(kind, text_of(entry, "vhost"), text_of(entry, "name"));
      return passes;
    });
  take("bindings", [&](const json::object& entry) {
    const std::string vhost = text_of(entry, "vhost");
    const char* kind = text_of(entry, "destination_type") == "exchange" ? "exchange" : "queue";
    return passing.contains({"exchange", vhost, text_of(entry, "source")}) ||
           passing.contains({kind, vhost, text_of(entry, "destination")});
  });
  return part;
}

Request node_itself() {
  Request asker;
  asker.login.tags = {"administrator"};
  return asker;
}

awaitable<Response> import_definitions(Definitions& definitions, Request asker,
                                       std::shared_ptr<const json::object> file) {
  const auto broker = definitions.broker();
  if (!broker || !definitions.catalog())
    co_return refusal({ReplyCode::internal_error, "this node does not serve yet"});
  const auto import =
      std::make_shared<Import>(definitions, broker->reactor(), std::move(asker), std::move(file));
  co_return co_await import->run();
}

awaitable<Response> post_definitions(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  const bool of_vhost = request.part.contains("vhost");
  if (of_vhost && catalog && !catalog->vhost_exists(request.at("vhost"))) co_return not_found();
  auto parsed = co_await aside(definitions, [body = std::exchange(request.body, {})] {
    return parse_definitions(body.empty() ? "{}" : uploaded_file(body));
  });
  if (!parsed) co_return bad_request("body " + parsed.error());
  auto file = std::make_shared<const json::object>(*std::move(parsed));
  const Response answer = co_await import_definitions(definitions, std::move(request), file);
  // Freeing a large file takes as long as many turns.
  definitions.run_aside([file = std::move(file)] {});
  co_return answer;
}

}  // namespace warren::http
