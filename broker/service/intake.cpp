#include "broker/service/intake.h"

namespace warren::service {

bool Intake::is_full() const {
  const Settings& settings = broker_.settings();
  return alarmed_ || waiting_octets_ >= settings.publish_hold_octets ||
         uploading_octets_ >= settings.upload_octets;
}

std::string_view Intake::blocked_by() const {
  if (waiting_octets_ >= broker_.settings().publish_hold_octets)
    return "the cluster cannot route publishes";
  return alarmed_ ? std::string_view(broker_.alarm()) : std::string_view();
}

void Intake::on_publish() {
  alarmed_ = !broker_.alarm().empty() && !leaving_;
  if (alarmed_) turn_.touch();
}

void Intake::on_alarm_changed() {
  if (broker_.alarm().empty()) alarmed_ = false;
  turn_.touch();
}

void Intake::let_leave() {
  leaving_ = true;
  alarmed_ = false;
}

void Intake::add_waiting(std::int64_t octets) {
  waiting_octets_ += static_cast<std::size_t>(octets);
  turn_.touch();
}

void Intake::add_uploading(std::int64_t octets) {
  uploading_octets_ += static_cast<std::size_t>(octets);
  turn_.touch();
}

}  // namespace warren::service
