// A spare port is one that a node listens on though nobody asked for it. Another node of this
// machine may have been told to use it, so the holder gives it up on request. They meet at an
// abstract Unix socket, which like a port belongs to the network namespace.
#pragma once

#include <cstdint>

#include "broker/runtime/reactor.h"

namespace warren::runtime {

// Any thread. `give_up` closes the port. It runs on `reactor`, when a process of this user or of
// root asks, and at most once.
void offer_spare_port(Reactor& reactor, std::uint16_t port, Task give_up);

// Before a bind. Returns once no node holds that port as a spare one, or after two seconds.
void reclaim_port(std::uint16_t port);

}  // namespace warren::runtime
