#include "broker/jobs/claim.h"

#include <boost/json/serialize.hpp>

#include "broker/json/fields.h"

namespace warren::jobs {

Claim Claim::read(std::string_view text) {
  const boost::json::value given = json_util::parsed(text);
  const boost::json::object* status = json_util::member(given, "status").if_object();
  return {{json_util::text_at(given, "node"), json_util::count_at(given, "life").value_or(0)},
          json_util::flag_at(given, "restart"),
          status != nullptr ? *status : boost::json::object()};
}

std::string Claim::text() const {
  return boost::json::serialize(boost::json::object{
      {"node", owner.node}, {"life", owner.incarnation}, {"restart", restart}, {"status", status}});
}

ClaimStep next_step(const Claim& claim, bool is_owner_alive, const Owner& self, bool is_drained) {
  const bool is_own = claim.owner == self;
  if (is_drained) return is_own ? ClaimStep::release : ClaimStep::wait;
  if (is_own) return claim.restart ? ClaimStep::take : ClaimStep::run;
  return is_owner_alive ? ClaimStep::wait : ClaimStep::take;
}

}  // namespace warren::jobs
