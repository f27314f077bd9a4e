// Rows of listings from what this node's front end tells of its clients. Pure: any thread.
#pragma once

#include <span>
#include <string>

#include "broker/inspect/listings.h"
#include "broker/inspect/node/questions.h"
#include "broker/inspect/row_codec.h"
#include "broker/protocols/amqp091/listing.h"

namespace warren {

inspect::Connection row_of(const amqp091::ConnectionListing& listing, const std::string& node);
inspect::Channel row_of(const amqp091::ConnectionListing& connection,
                        const amqp091::ChannelListing& listing, const std::string& node);
inspect::Consumer row_of(const amqp091::ConnectionListing& connection,
                         const amqp091::ChannelListing& channel,
                         const amqp091::ConsumerListing& listing, const std::string& node);

// Encoded: the connections, their channels or their consumers.
std::string client_rows(Asked asked, std::span<const amqp091::ConnectionListing> listings,
                        const std::string& node, inspect::Form form);

}  // namespace warren
