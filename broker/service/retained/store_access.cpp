#include "broker/service/retained/store_access.h"

#include <utility>

namespace warren::service {

bool add_retained_store(const catalog::Snapshot& catalog, std::string_view vhost,
                        Destinations& to) {
  const catalog::QueueInfo* store = catalog.retained_store(vhost);
  if (store != nullptr) to.add(store->group, store->id);
  return store != nullptr;
}

void declare_retained_store(Definitions& definitions, std::string vhost, Done<void> done) {
  definitions.define(catalog::DeclareRetainedStore{std::move(vhost), definitions.self()},
                     [done = std::move(done)](const Result<catalog::Outcome>& outcome) {
                       if (!outcome) return done(std::unexpected(outcome.error()));
                       if (outcome->error) return done(std::unexpected(*outcome->error));
                       done({});
                     });
}

}  // namespace warren::service
