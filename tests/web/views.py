"""Every page of the UI, and a text that it shows once it has the data of shop.py."""

from management import Management
from playwright.sync_api import expect
from ui import Ui, quote

VIEWS = {
    "overview": ("/", "Longest queues"),
    "cluster": ("/cluster", "Catalog"),
    "node": ("/nodes/{node}", "http/prometheus"),
    "queues": ("/queues?vhost=shop", "shipping.labels"),
    "queue": ("/queues/shop/orders", "dead-letter-exchange"),
    "queue-consumers": ("/queues/shop/orders?tab=consumers", "orders-worker-1"),
    "queue-bindings": ("/queues/shop/orders?tab=bindings", "order.*"),
    "queue-ledger": ("/queues/shop/orders?tab=ledger", "Dead-lettered, by cause"),
    "dead-letters": ("/queues/shop/orders.dead?tab=messages", "Rejected by a consumer in orders"),
    "message": ("/queues/shop/orders.dead?tab=messages&search=order-48201", "Dead-letter history"),
    "message-search": ("/queues/shop/orders.dead?tab=search&header=x-death", "Searched "),
    "streams": ("/streams", "audit"),
    "stream": ("/queues/shop/audit?tab=messages", "order-48202"),
    "kafka-topics": ("/kafka-topics", "audit"),
    "kafka-topic": ("/kafka-topics/shop/audit", "End offset"),
    "kafka-records": ("/kafka-topics/shop/audit?tab=records&start=oldest", "48202"),
    "kafka-settings": ("/kafka-topics/shop/audit?tab=settings", "cleanup.policy"),
    "kafka-transactions": ("/kafka-transactions", "from its first write"),
    "kafka-groups": ("/kafka-groups", "analytics"),
    "kafka-group": ("/kafka-groups/shop/analytics", "Committed offset"),
    "exchanges": ("/exchanges?vhost=shop", "storefront"),
    "exchange": ("/exchanges/shop/events", "payment.#"),
    "routing": ("/routing?vhost=shop&exchange=storefront&key=order.paid", "3 queues would get"),
    "shovels": ("/shovels", "invoices.archive"),
    "shovel": ("/dynamic-shovels/shop/archive-invoices", "Forwarded"),
    "federation": ("/federation?vhost=shop", "No links"),
    "connections": ("/connections", "checkout-api"),
    "connection": ("/connections/{connection}", "Pika Python Client Library"),
    "channels": ("/channels", "checkout"),
    "channel": ("/channels/{connection}%20(1)", "emails-worker-1"),
    "consumers": ("/consumers?filter=worker", "payments-worker-1"),
    "consumer": ("/consumers/shop/orders/orders-worker-1", "Ack timeout"),
    "mqtt-sessions": ("/mqtt-sessions", "till-3"),
    "mqtt-session": ("/mqtt-sessions/shop/till-3", "tills/3/command"),
    "retained-messages": ("/retained?vhost=shop", "tills/3/state"),
    "retained-message": ("/retained/shop/tills%2F3%2Fstate", '"drawer": 412.5'),
    "users": ("/users", "no access"),
    "user": ("/users/checkout", "shop"),
    "vhosts": ("/vhosts", "Online shop"),
    "vhost": ("/vhosts/shop", "maria"),
    "policies": ("/policies", "max-length: 100000"),
    "policy": ("/policies/shop/dead-letters", "^(orders|payments)$"),
    "usage": ("/usage", "of 500"),
    "limits": ("/limits", "500"),
    "limit": ("/limits/user/checkout", "Available"),
    "feature-flag": ("/feature-flags/quorum_queue", "Replicated queues"),
    "feature-flags": ("/feature-flags", "quorum_queue"),
    "deprecated-features": ("/deprecated-features", "transient_nonexcl_queues"),
    "definitions": ("/definitions", "shop"),
    "archive": ("/archive", "The archive is off"),
    "not-found": ("/queues/shop/missing", "Not found"),
}


def show(ui: Ui, api: Management, name: str) -> None:
    view, text = VIEWS[name]
    worker = next(row for row in api.get("connections")
                  if row.get("user_provided_name") == "order-worker")
    ui.open(view.format(node=quote(worker["node"]), connection=quote(worker["name"])))
    expect(ui.main).to_contain_text(text)
    expect(ui.main.locator(".loading")).to_have_count(0)
