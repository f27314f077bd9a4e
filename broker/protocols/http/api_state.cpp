#include "broker/protocols/http/api_state.h"

#include "broker/protocols/http/context.h"

namespace warren::http {

std::shared_ptr<ApiState> make_api_state() {
  return std::make_shared<ApiState>();
}

}  // namespace warren::http
