"""The HTTP API of a broker: both have it at the same distance from their AMQP port."""

from management import Management

HTTP_OFFSET = 10000


def call(port, method, path, body=""):
    """(status, what came as JSON or None)"""
    answer = Management(port + HTTP_OFFSET).ask(method, path, body.encode())
    return answer.status, answer.body
