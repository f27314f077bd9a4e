// A policy as JSON, without its name and vhost. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>

#include "broker/catalog/policy_book.h"

namespace warren::http {

boost::json::object policy_json(const catalog::PolicyInfo& policy);

}  // namespace warren::http
