// Permissions: may this client's user configure, write or read what a name names? Compiles the
// user's three patterns once and remembers recent answers. Owned by the client; its reactor.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/pattern.h"
#include "broker/base/result.h"
#include "broker/catalog/snapshot.h"

namespace warren::service {

enum class Access : std::uint8_t { configure, write, read };
enum class Resource : std::uint8_t { exchange, queue };

class Permissions {
 public:
  void set(std::string user, std::string vhost);

  // Error: 403. The default exchange is checked as "amq.default".
  Result<void> check(const catalog::Snapshot& catalog, Access access, Resource resource,
                     std::string_view name);
  // May the user do anything with it? What a passive declare asks for.
  Result<void> check_any(const catalog::Snapshot& catalog, Resource resource,
                         std::string_view name);
  // The routing keys of a publish or a bind, where the exchange is a topic exchange. Error: 403.
  Result<void> check_publish(const catalog::Snapshot& catalog, std::string_view exchange,
                             std::string_view key, std::span<const std::string> copies);
  Result<void> check_bind(const catalog::Snapshot& catalog, std::string_view exchange,
                          std::string_view key);

 private:
  struct Answer {
    Access access;
    std::string name;
    bool allowed;
  };

  void refresh(const catalog::Snapshot& catalog);
  bool allowed(Access access, std::string_view name);
  const Pattern& topic_pattern(const std::string& expression);
  Result<void> check_topic(const catalog::TopicPermissionInfo& info, Access access,
                           std::string_view key);
  const catalog::TopicPermissionInfo* topics_of(const catalog::Snapshot& catalog,
                                                std::string_view exchange) const;
  std::string refusal(Resource resource, std::string_view name) const;

  std::string user_;
  std::string vhost_;
  CatalogIndex index_;  // of the catalog that the patterns are of
  bool loaded_ = false;
  struct Patterns {
    std::array<std::string, 3> texts;  // of configure, write and read
    std::array<Pattern, 3> compiled;
  };
  std::optional<Patterns> patterns_;
  std::vector<Answer> answers_;  // a dozen, the oldest replaced first
  std::size_t next_answer_ = 0;
  std::map<std::string, Pattern> topics_;  // by expression, as it was given
};

}  // namespace warren::service
