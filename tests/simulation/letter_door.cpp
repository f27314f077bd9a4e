#include "tests/simulation/letter_door.h"

#include <optional>
#include <utility>
#include <variant>

#include "broker/amqp_codec/properties.h"

namespace warren::simulation {

namespace {

// Above those of the workload.
constexpr std::uint64_t letter_channel = 1ull << 32;

std::optional<Key> asked_for(const queue::Publish& publish) {
  const auto properties = amqp::scan_properties(publish.content.properties);
  if (!properties || !properties->has_preparation) return std::nullopt;
  return Key::parse(amqp::headers_of(*properties).as_string("x-prepare-id").value_or(""));
}

}  // namespace

LetterDoor::LetterDoor(Process& process, std::function<void(const Key&)> ask)
    : NodeDoor(process, letter_channel),
      ask_(std::move(ask)),
      worker_(*this,
              [&process](GroupId source, const std::vector<replica::DeadLetterAnswer>& told) {
                process.answer_letters(source, told);
              }) {}

void LetterDoor::take(GroupId source, std::vector<replica::DeadLetterJob> letters) {
  worker_.take(source, std::move(letters));
}

void LetterDoor::submit(GroupId group, std::vector<queue::ClientCommand> commands) {
  const auto* publish = std::get_if<queue::Publish>(&commands.front());
  const std::optional<Key> key = publish == nullptr ? std::nullopt : asked_for(*publish);
  if (!key) return NodeDoor::submit(group, std::move(commands));
  ask_(*key);
  tell({publish->origin, {}});
}

}  // namespace warren::simulation
