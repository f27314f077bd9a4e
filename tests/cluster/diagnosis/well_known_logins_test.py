"""Imports, migrations and restores leave no guest/guest that the operator has not chosen."""

import pathlib

from fleet import Fleet, Node
from management import Management

OPEN = "loopback_users.guest = false"
OWN_USER = ("default_user = admin", "default_pass = secret")
AS_ADMIN = ("--user", "admin", "--password", "secret")


def api(node: Node, login: str = "admin:secret") -> Management:
    return Management(node.port + 10000, login)


def admits(node: Node, login: str = "guest:guest") -> bool:
    return api(node, login).ask("GET", "whoami").status == 200


def start(fleet: Fleet, *settings: tuple[str, ...]) -> list[Node]:
    nodes = fleet.nodes[:len(settings)]
    for node, own in zip(nodes, settings, strict=True):
        node.start("warren.queue_groups = 1", *own)
    for node in nodes:
        node.ctl(*(AS_ADMIN if OWN_USER[0] in node.settings else ()), "await_startup")
    return nodes


def move(source: Node, destination: Node, login: str, *options: str) -> str:
    return str(destination.ctl(*options, "move_from", "--no-wait", "--http",
                               f"http://127.0.0.1:{source.port + 10000}",
                               f"amqp://{login}@127.0.0.1:{source.port}"))


def test_a_migration_and_its_rollback_neither_open_nor_lock_guest(fleet: Fleet) -> None:
    source, destination = start(fleet, (), (OPEN, *OWN_USER))
    assert "'guest' is imported without a password" in move(source, destination, "guest:guest",
                                                            *AS_ADMIN)
    assert not admits(destination)
    move(destination, source, "admin:secret")
    assert admits(source)


def test_an_import_withholds_only_the_passwords_that_it_would_open(fleet: Fleet) -> None:
    default, local, own = start(fleet, (OPEN,), OWN_USER, (OPEN, *OWN_USER))
    api(default, "guest:guest").do("PUT", "users/user",
                                   {"password": "bitnami", "tags": "management"})
    export = {"users": api(default, "guest:guest").get("definitions")["users"]}
    assert not api(default, "guest:guest").ask("POST", "definitions", export).warnings
    assert admits(default)
    api(local).do("POST", "definitions", export)
    assert admits(local) and not admits(local, "user:bitnami")
    api(own).do("PUT", "users/guest", {"password": "changed", "tags": "management"})
    assert len(api(own).ask("POST", "definitions", export).warnings) == 2
    assert admits(own, "guest:changed") and not admits(own)


def test_load_definitions_opens_guest_as_in_rabbitmqs_image(fleet: Fleet,
                                                            tmp_path: pathlib.Path) -> None:
    [source] = start(fleet, ())
    source.ctl("export_definitions", tmp_path / "all.json")
    assert admits(source.wipe().start(OPEN, f"load_definitions = {tmp_path}/all.json").ready())


def test_a_full_restore_deletes_a_default_guest_that_the_backup_lacks(
        fleet: Fleet, tmp_path: pathlib.Path) -> None:
    source, as_guest, as_admin = start(fleet, OWN_USER, (), ())
    source.ctl(*AS_ADMIN, "backup", tmp_path / "backup")
    as_guest.ctl("restore", "--vhost", "/", tmp_path / "backup")
    assert admits(as_guest)
    assert "Deleted the default user 'guest'" in as_guest.ctl("restore", tmp_path / "backup")
    api(as_admin, "guest:guest").do("PUT", "users/admin",
                                    {"password": "old", "tags": "administrator"})
    as_admin.ctl("--user", "admin", "--password", "old", "restore", tmp_path / "backup")
    for node in (as_guest, as_admin):
        assert [user["name"] for user in api(node).get("users")] == ["admin"]


def test_a_restore_does_not_open_the_guest_of_its_backup(fleet: Fleet,
                                                         tmp_path: pathlib.Path) -> None:
    source, target = start(fleet, (), (OPEN, *OWN_USER))
    source.ctl("backup", tmp_path / "backup")
    assert "without a password" in target.ctl(*AS_ADMIN, "restore", tmp_path / "backup")
    assert not admits(target)
