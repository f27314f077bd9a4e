#include "broker/service/brokers.h"

namespace warren::service {

Brokers::Brokers(const std::vector<Broker::Ports>& reactors, const Settings& settings,
                 Authenticator& authenticator) {
  CHECK(!reactors.empty());
  const auto common = std::make_shared<Broker::Common>(settings, authenticator);
  for (const Broker::Ports& ports : reactors)
    brokers_.push_back(std::make_shared<Broker>(ports, common));
  for (const std::shared_ptr<Broker>& broker : brokers_)
    broker->reactor().post([broker] { broker->watch_definitions(); });
}

void Brokers::set_alarm(const std::string& reason) {
  for (const std::shared_ptr<Broker>& broker : brokers_)
    broker->reactor().post([broker, reason] { broker->set_alarm(reason); });
}

void Brokers::stop() {
  for (const std::shared_ptr<Broker>& broker : brokers_)
    broker->reactor().post([broker] { broker->stop(); });
}

}  // namespace warren::service
