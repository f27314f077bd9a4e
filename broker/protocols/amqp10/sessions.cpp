#include "broker/protocols/amqp10/sessions.h"

#include <fmt/format.h>
#include <algorithm>
#include <memory>

namespace warren::amqp10 {

Checked<void> Sessions::on_frame(const Frame& frame, std::uint16_t channel_max) {
  const Descriptor kind = frame.performative.descriptor();
  Session* session = sessions_.find_remote(frame.channel);
  if (session == nullptr) {
    if (kind == Descriptor::begin) return begin(frame, channel_max);
    return connection_failure(condition::illegal_state,
                              fmt::format("channel {} has no session", frame.channel));
  }
  if (kind != Descriptor::end) {
    session->on_frame(frame);
    return {};
  }
  sessions_.forget_remote(frame.channel);
  context_.client.login().quota().keep_channels(sessions_.remote_count());
  session->on_end();
  sessions_.remove_ended();
  return {};
}

Checked<void> Sessions::begin(const Frame& frame, std::uint16_t channel_max) {
  const Expected<Begin> request = decode<Begin>(frame.performative);
  if (!request) return std::unexpected(failure_of(request.error(), Failure::Scope::connection));
  if (request->remote_channel)
    return connection_failure(condition::illegal_state,
                              "begin answers a session that the broker did not begin");
  const std::uint32_t most = context_.settings.session_max;
  if (frame.channel >= most)
    return connection_failure(
        condition::framing_error,
        fmt::format("channel {} exceeds the maximum of {} (session_max_per_connection)",
                    frame.channel, most - 1));
  // Sessions that are ending may use as many channels again.
  const std::optional<std::uint32_t> channel =
      sessions_.free_number(frame.channel, std::min<std::uint32_t>(channel_max, 2 * most - 1));
  if (!channel)
    return connection_failure(condition::resource_limit_exceeded,
                              "too many sessions are open or ending");
  service::Client& client = context_.client;
  if (auto room = client.login().quota().open_channel(client.context().catalog()); !room)
    return connection_failure(condition::resource_limit_exceeded, room.error().text);
  sessions_.add(*channel,
                std::make_unique<Session>(context_, static_cast<std::uint16_t>(*channel), *request,
                                          frame.channel),
                frame.channel);
  return {};
}

void Sessions::on_turn_end() {
  for (const auto& [channel, session] : sessions_)
    session->on_turn_end();
  sessions_.remove_ended();
}

void Sessions::on_tick(BootTime now) {
  for (const auto& [channel, session] : sessions_)
    session->on_tick(now);
}

void Sessions::rest() {
  context_.decoder.begin();
  for (const auto& [channel, session] : sessions_)
    session->rest();
}

void Sessions::finish() {
  for (const auto& [channel, session] : sessions_)
    session->finish();
}

void Sessions::abort() {
  context_.client.login().quota().keep_channels(0);
  for (const auto& [channel, session] : sessions_)
    session->abort();
}

bool Sessions::is_released() const {
  return std::all_of(sessions_.begin(), sessions_.end(),
                     [](const auto& one) { return one.second->is_released(); });
}

void Sessions::describe(const service::ListingRequest& request,
                        service::ClientDescription& connection) const {
  for (const auto& [channel, session] : sessions_)
    session->describe(request, connection);
}

}  // namespace warren::amqp10
