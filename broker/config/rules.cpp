#include "broker/config/rules.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <vector>

#include "broker/base/utf8.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

bool fits(std::string_view pattern, const std::string& name) {
  const std::size_t open = pattern.find('{');
  if (open == pattern.npos)
    return fnmatch(std::string(pattern).c_str(), name.c_str(), FNM_CASEFOLD) == 0;
  const std::size_t close = pattern.find('}', open);
  return std::ranges::any_of(
      split(pattern.substr(open + 1, close - open - 1), ','), [&](std::string_view choice) {
        return fits(
            fmt::format("{}{}{}", pattern.substr(0, open), choice, pattern.substr(close + 1)),
            name);
      });
}

bool holds(const Rule& rule, std::string_view value) {
  const std::vector<std::string_view> values = split(rule.holding, ' ');
  return !rule.holding.empty() && std::ranges::find(values, lower(value)) != values.end();
}

std::string as_code(std::string_view names, std::string_view between) {
  return fmt::format("`{}`", fmt::join(split(names, ' '), fmt::format("`{}`", between)));
}

std::string treatment_of(const Rule& rule) {
  if (rule.treatment == Treatment::applied)
    return rule.key.empty() ? "applied" : fmt::format("applied as `{}`", rule.key);
  const std::string word = rule.treatment == Treatment::refused ? "**refused**" : "passed over";
  return rule.holding.empty() ? word : word + ", unless " + as_code(rule.holding, " or ");
}

std::string section(std::string_view title, std::string_view text, std::span<const Rule> rules) {
  std::string out =
      fmt::format("\n## {}\n\n{}\n\n| Name | Is | Why |\n| --- | --- | --- |\n", title, text);
  for (const Rule& rule : rules)
    out += fmt::format("| {} | {} | {} |\n", as_code(rule.names, ", "), treatment_of(rule),
                       rule.reason);
  return out;
}

constexpr std::string_view page_top = R"(# RabbitMQ's settings

What becomes of each key, variable and plugin of RabbitMQ 3.8 to 4.2.
[configuration.md](configuration.md#rabbitmqs-files) says which files are read.
This page is the output of `warren-server --help-rabbitmq`.

- **Applied**: Warren does what it asks.
- **Passed over**: the node starts, and its log has one notice with the place and the reason.
- **Refused**: the node does not start, and says why and what to write instead.

In a name, `{a,b}` stands for either, and `*` for any text. The first row that fits counts.

## Keys that are Warren's too

These are applied. `warren-server --help-config` gives their defaults and bounds.

| Key | Is |
| --- | --- |
)";

}  // namespace

const Rule* find_rule(std::span<const Rule> rules, std::string_view name) {
  const std::string whole(name);
  for (const Rule& rule : rules)
    for (const std::string_view pattern : split(rule.names, ' '))
      if (fits(pattern, whole)) return &rule;
  return nullptr;
}

bool follow(const Rule& rule, const Entry& entry, Report& report) {
  if (rule.treatment == Treatment::applied || holds(rule, entry.value)) return true;
  const bool is_refused = rule.treatment == Treatment::refused;
  // Where the value does not decide it is not shown: it may be a password.
  const std::string value = rule.holding.empty() ? "" : " = " + entry.value;
  (is_refused ? report.problems : report.notices)
      .push_back(fmt::format("{}{} is {}: {}", entry.place, as_utf8(entry.key + value),
                             is_refused ? "refused" : "passed over", rule.reason));
  return false;
}

std::string describe_rules() {
  std::string page(page_top);
  for (const Setting& setting : all_settings())
    if (is_rabbitmqs(setting)) page += fmt::format("| `{}` | {} |\n", setting.key, setting.reason);
  return page +
         section("Other keys", "A key that stands nowhere on this page is refused, as by RabbitMQ.",
                 key_rules()) +
         section(
             "advanced.config",
             "A setting counts as the key above that means the same: `{rabbit, [{tcp_listeners, "
             "[5672]}]}` as `listeners.tcp.1`.\nSo it is in `rabbitmq.config`, and behind "
             "`-rabbit` in Erlang's arguments. These rows are for the rest.",
             erlang_rules()) +
         section("Variables",
                 "In the environment their names begin with `RABBITMQ_`; in `rabbitmq-env.conf` "
                 "they need not. An empty one is not set.",
                 variable_rules()) +
         section("Plugins", "Of `enabled_plugins` and `RABBITMQ_ENABLED_PLUGINS`.", plugin_rules());
}

}  // namespace warren::config
