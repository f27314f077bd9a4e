// What a queue asks of who prepared a message and has not said what becomes of it, as a publish.
// Pure: any thread. docs/decisions/0017-prepared-publishes.md.
#pragma once

#include "broker/service/dead_letter_address.h"

namespace warren::service {

// To the queue that the message's reply-to names, in the vhost of the queue that asks. No target:
// one of the two is not there.
AddressedLetter address_question(const queue_group::DeadLetterJob& job,
                                 const catalog::Snapshot& catalog);

}  // namespace warren::service
