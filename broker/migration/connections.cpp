#include "broker/migration/connections.h"

#include "broker/migration/addressing.h"

namespace warren::migration {

Connections::Connections(const boost::asio::any_io_executor& executor,
                         std::shared_ptr<shovel::Budget> budget, bool has_link)
    : has_link_(has_link), engine_(executor, std::move(budget)) {
  engine_.ask_for_native_frames();
}

boost::asio::awaitable<Outcome<>> Connections::open(Uri from, Uri to) {
  from_ = std::move(from);
  to_ = std::move(to);
  if (auto opened = co_await engine_.open(from_, to_, migration_name); !opened) co_return opened;
  if (!has_link_ || (link_ && link_->is_connected())) co_return Outcome<>();
  if (link_) link_->discard_deliveries();
  link_ = std::make_unique<shovel::Link>(engine_.shared_event(), engine_.allowance(),
                                         migration_name, std::nullopt);
  if (const Outcome<> opened = co_await link_->open(from_); !opened)
    co_return fault(
        "the source over AMQP 1.0, {}. If no message was published over AMQP 1.0, add "
        "--read-as amqp091",
        opened.error());
  co_return Outcome<>();
}

boost::asio::awaitable<void> Connections::close() {
  if (link_) {
    co_await link_->disconnect();
    link_->discard_deliveries();
    link_.reset();
  }
  co_await engine_.disconnect();
}

}  // namespace warren::migration
