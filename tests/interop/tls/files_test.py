"""Certificate files: their formats, errors, reloading and expiry."""

import codecs
import re
import ssl
from pathlib import Path

import pytest
from certificates import DAY, PEM, Authority
from tls_node import OWN_PORT, TlsNode, run
from warren_cluster import BUILD, wait_until

SERVER = BUILD / "broker/warren-server"


def test_bad_files_stop_the_start_with_the_name_and_the_reason(ca: Authority) -> None:
    good, other, weak = ca.issue("good"), ca.issue("other"), ca.issue("weak", rsa_bits=1024)
    locked = ca.issue("locked")
    locked.write_key("right")
    cut = ca.directory / "cut.pem"
    cut.write_text(good.certfile.read_text() + ca.certfile.read_text()[:200])
    for pair, key, value, error in (
            (good, "keyfile", other.keyfile, "other.key: the key does not match the certificate"),
            (good, "keyfile", good.certfile, "good.pem: it contains no private key"),
            (good, "certfile", good.keyfile, "good.key: it contains no certificate"),
            (good, "certfile", cut, "cut.pem: a PEM block is damaged"),
            (good, "cacertfile", ca.directory / "none.pem", "none.pem: No such file"),
            (good, "cacertfile", ca.directory, "it is not a regular file"),
            (good, "ciphers.1", "NULL-SHA", "leave no cipher suite"),
            (weak, "password", "", "weak.pem: the certificate CN=weak is too weak"),
            (locked, "password", "", "locked.key: the key is encrypted"),
            (locked, "password", "hush", "locked.key: the password does not decrypt")):
        with TlsNode(OWN_PORT, pair, {f"ssl_options.{key}": value}) as node:
            assert node.process.wait(20) == 1
            assert error in node.last_words()
            assert "hush" not in node.last_words()
            checked = run(*node.process.args, "--check")
            assert (checked.returncode, checked.stdout) == (1, "")
            assert error in checked.stderr


def test_the_check_reads_the_files_of_the_cluster_port(ca: Authority, tmp_path: Path) -> None:
    pair, conf = ca.issue("node", lifetime_s=DAY), tmp_path / "warren.conf"
    settings = {"cluster.tls": "only", **pair.settings("cluster.tls")}
    conf.write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
    checked = run(SERVER, "--check", "--config", conf)
    assert checked.returncode == 0, checked.stderr
    assert "CN=node expires at" in checked.stderr
    pair.keyfile.unlink()
    checked = run(SERVER, "--check", "--config", conf)
    assert checked.returncode == 1
    assert "node.key: No such file" in checked.stderr


def test_the_usual_formats_are_read(tmp_path: Path) -> None:
    sub = Authority(tmp_path, "sub", Authority(tmp_path))
    pairs = {name: sub.issue(name, [name], rsa_bits=2048 if "rsa" in name else 0)
             for name in ("localhost", "rsa-pkcs1", "rsa-pkcs1-locked", "ec-pkcs1", "ec-locked",
                          "windows", "utf16", "combined")}
    settings: dict[str, object] = {}
    for name, pair in list(pairs.items())[1:]:
        pair.write_key("hush" if "locked" in name else "", pkcs1="pkcs1" in name)
        key = f"ssl_options.sni_hosts.{name}"
        settings |= {f"{key}.certfile": pair.certfile, f"{key}.password": "hush",
                     f"{key}.keyfile": "" if name == "combined" else pair.keyfile}
    for file in tmp_path.glob("windows.*"):
        file.write_bytes(codecs.BOM_UTF8 + file.read_bytes().replace(b"\n", b"\r\n"))
    for file in tmp_path.glob("utf16.*"):
        file.write_text(file.read_text(), "utf-16")
    both = pairs["combined"]
    both.certfile.write_text(f"Bag\n{both.keyfile.read_text()}{both.certfile.read_text()}")
    # The default certificate has its intermediate in cacertfile.
    default, bundle = pairs["localhost"], tmp_path / "bundle.pem"
    default.certfile.write_bytes(default.certificate.public_bytes(PEM))
    bundle.write_bytes(sub.intermediates + sub.cacertfile.read_bytes())
    with TlsNode(OWN_PORT, default, settings | {"ssl_options.cacertfile": bundle}) as node:
        shown = node.ready().ctl("environment").stdout
        assert "ec-locked.password" in shown
        assert "hush" not in shown
        for name, pair in pairs.items():
            assert node.served_serial(name=name) == pair.certificate.serial_number


def test_a_reload_keeps_connections_and_survives_bad_files(ca: Authority) -> None:
    old = ca.issue("server")
    with TlsNode(OWN_PORT, old) as node, node.ready().connect() as client:
        def serials() -> set[int]:
            return {node.served_serial(port) for port in (node.amqps, node.https, node.metrics)}

        with node.logs("server.key: the key does not match"):
            old.keyfile.write_bytes(ca.issue("other").keyfile.read_bytes())
        wait_until(lambda: "the previous ones stay in use" in node.certificate_alarms())
        assert "\nwarren_certificate_alarm 1" in node.request(node.metrics, "/metrics")[1]
        with node.logs("CN=server expired at"):
            ca.issue("server", lifetime_s=-60)
        assert serials() == {old.certificate.serial_number}

        new = ca.issue("renewed")
        for link, target in ((old.certfile, new.certfile), (old.keyfile, new.keyfile)):
            link.unlink()
            link.symlink_to(target)
        wait_until(lambda: not node.certificate_alarms())
        assert serials() == {new.certificate.serial_number}
        client.channel().queue_declare("", exclusive=True)


def test_a_certificate_expires_and_is_replaced(ca: Authority) -> None:
    with TlsNode(OWN_PORT, ca.issue("brief", lifetime_s=40 * DAY)) as node:
        check = "health/checks/certificate-expiration"
        assert node.ready().api.ask("GET", f"{check}/1/months").status == 200
        failed = node.api.ask("GET", f"{check}/6/weeks")
        assert failed.status == 503
        assert {(row["port"], len(row["certfile_expires_on"]), len(row["cacertfile_expires_on"]))
                for row in failed.body["expired"]} == {
                    (port, 1, 0) for port in (node.amqps, node.https, node.metrics)}

        with node.logs("CN=brief expires at"):
            ends = ca.issue("brief", lifetime_s=6).certificate.not_valid_after_utc
        with node.connect() as client:
            metric = r'expiry_timestamp_seconds\{protocol="amqp/ssl",file=".*brief.pem"\} (\S+)'
            wait_until(lambda: ends.timestamp() in map(
                float, re.findall(metric, node.request(node.metrics, "/metrics")[1])))
            result = node.ctl("check_certificate_expiration")
            assert result.returncode == 69
            assert f"brief.pem expires on {ends:%F %T}" in result.stdout + result.stderr
            wait_until(lambda: "CN=brief expired at" in node.certificate_alarms())
            wait_until(lambda: node.api.ask("GET", f"{check}/0/days").status == 503)
            with pytest.raises(ssl.SSLCertVerificationError, match="expired"):
                node.served_serial()
            client.channel()
        ca.issue("brief")
        wait_until(lambda: not node.certificate_alarms())
        assert node.ctl("check_certificate_expiration").returncode == 0
