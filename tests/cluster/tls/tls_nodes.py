"""What the tests of TLS between nodes share."""

import contextlib
import socket
import ssl

from fleet import wait_until

HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def tls(pair, mode="only"):
    return [f"cluster.tls = {mode}",
            *(f"{key} = {path}" for key, path in pair.settings("cluster.tls").items())]


def alarms(node):
    return " ".join(node.rows("status")["alarms"])


def tls_view(node):
    return node.rows("cluster_status")["cluster_tls"]


def await_tls(nodes, mode="only"):
    for node in nodes:
        expected = {"mode": mode, "peers": {one.name: "TLS" for one in nodes if one is not node}}
        wait_until(lambda node=node, expected=expected: tls_view(node) == expected, interval=0.2,
                   what=f"{node.name} to show {expected}")


def answers(node, context=None):
    """Whether the node's cluster port speaks HTTP/2 with this TLS client, or with a plain one."""
    with contextlib.ExitStack() as stack:
        stream = stack.enter_context(socket.create_connection((node.host, node.port + 20000), 20))
        try:
            if context:
                context.set_alpn_protocols(["h2"])
                stream = stack.enter_context(context.wrap_socket(stream, server_hostname=node.host))
            stream.sendall(HTTP2_PREFACE)
            return bool(stream.recv(1))
        except ssl.SSLCertVerificationError:
            raise
        except (ConnectionError, ssl.SSLError):
            return False
