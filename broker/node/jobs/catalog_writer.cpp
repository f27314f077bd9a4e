#include "broker/node/jobs/catalog_writer.h"

#include <utility>

namespace warren {

void CatalogWriter::write(const std::string& key, catalog::Command command, Done<void> done) {
  if (!writing_.insert(key).second) return;
  auto written = [weak = weak_from_this(), key,
                  done = std::move(done)](const Result<catalog::Outcome>& outcome) {
    const auto self = weak.lock();
    if (!self) return;
    self->writing_.erase(key);
    if (!done) return;
    if (outcome && !outcome->error) return done({});
    done(std::unexpected(outcome ? *outcome->error : outcome.error()));
  };
  definitions_.define(std::move(command),
                      runtime::posting<Result<catalog::Outcome>>(reactor_, std::move(written)));
}

void CatalogWriter::erase(const std::string& name) {
  write(name, catalog::DeleteParameter{"", catalog::internal_component, name});
}

}  // namespace warren
