// The transaction coordinator: answers the declare and discharge messages of one control link.
// Transactions that are open when the link ends are rolled back. Owned by that link; lives on its
// reactor. Source: AMQP 1.0 §4.2, §4.3.
#pragma once

#include <memory>

#include "broker/amqp10_codec/performatives.h"
#include "broker/protocols/amqp10/request_handler.h"
#include "broker/protocols/amqp10/transactions/transactions.h"

namespace warren::amqp10 {

// `attach` is the client's. `transactions` must live until the handler is closed.
std::unique_ptr<RequestHandler> make_coordinator(const RequestHandler::Context& context,
                                                 Transactions& transactions, const Attach& attach);

}  // namespace warren::amqp10
