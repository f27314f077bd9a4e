#include "broker/inspect/node/links/link_board.h"

#include <utility>

namespace warren::inspect {

void LinkBoard::owned_links(std::string vhost, Done<FederationLink> done) {
  worker_.post([this, vhost = std::move(vhost), done = std::move(done)]() mutable {
    done(source_ != nullptr ? source_->owned_links(vhost) : std::vector<FederationLink>());
  });
}

void LinkBoard::all_links(std::string vhost, std::vector<FederationLink> reported,
                          Done<FederationLink> done) {
  worker_.post([this, vhost = std::move(vhost), rows = std::move(reported),
                done = std::move(done)]() mutable {
    done(source_ != nullptr ? source_->all_links(vhost, std::move(rows)) : std::move(rows));
  });
}

void LinkBoard::restart_link(std::string vhost, std::string id, Done<std::string> done) {
  worker_.post(
      [this, vhost = std::move(vhost), id = std::move(id), done = std::move(done)]() mutable {
        const bool is_defined = source_ != nullptr && source_->restart_link(vhost, id);
        done(is_defined ? std::vector{id} : std::vector<std::string>());
      });
}

}  // namespace warren::inspect
