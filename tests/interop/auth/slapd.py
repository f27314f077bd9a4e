"""Debian's slapd on loopback, with a few people and groups. Everybody's password is PASSWORD."""

import socket
import subprocess
from pathlib import Path

import packages
from certificates import Authority
from port_blocks import module_ports
from warren_cluster import wait_until

PLAIN_PORT, TLS_PORT = module_ports() + 1, module_ports() + 2
BASE = "dc=example,dc=com"
PEOPLE, GROUPS = f"ou=people,{BASE}", f"ou=groups,{BASE}"
ALIASES = f"ou=aliases,{BASE}"
PASSWORD = "directory-secret"
UNUSUAL_NAME = "o'neil, (j*)+é"


def person(name: str, parent: str = PEOPLE) -> str:
    escaped = name.replace(",", "\\,").replace("+", "\\+")
    return (f"dn: uid={escaped},{parent}\nobjectClass: inetOrgPerson\nuid: {name}\ncn: x\nsn: x\n"
            f"userPassword: {PASSWORD}\ndescription: first\ndescription: of-{name}\n")


def group(name: str, *members: str) -> str:
    return (f"dn: cn={name},{GROUPS}\nobjectClass: groupOfNames\n"
            + "".join(f"member: {member}\n" for member in members))


def alias(attribute: str, name: str, parent: str) -> str:
    return (f"dn: {attribute}={name},{ALIASES}\nobjectClass: alias\nobjectClass: extensibleObject\n"
            f"{attribute}: {name}\naliasedObjectName: {attribute}={name},{parent}\n")


ENTRIES = [
    f"dn: {BASE}\nobjectClass: domain\n",
    *(f"dn: {unit}\nobjectClass: organizationalUnit\n"
      for unit in (PEOPLE, GROUPS, ALIASES, f"ou=former,{PEOPLE}")),
    *map(person, ("anna", "bob", "twin", ".*", "warren", UNUSUAL_NAME)),
    person("twin", f"ou=former,{PEOPLE}"),
    group("admins", f"uid=anna,{PEOPLE}"),
    group("shop", f"uid=anna,{PEOPLE}", f"uid=bob,{PEOPLE}", f"uid=.*,{PEOPLE}",
          f"uid=o'neil\\, (j*)\\+é,{PEOPLE}"),
    group("large", *(f"uid={number},{PEOPLE}" for number in range(2000))),
    group("inner", f"uid=bob,{PEOPLE}", f"cn=outer,{GROUPS}"),
    group("outer", f"cn=inner,{GROUPS}"),
    alias("uid", "anna", PEOPLE), alias("cn", "admins", GROUPS), alias("cn", "gone", GROUPS),
]


class Slapd:
    def __init__(self, directory: Path) -> None:
        packages.need({"/usr/sbin/slapd": "slapd"})
        self.authority = Authority(directory)
        pair = Authority(directory, "intermediate", self.authority).issue("ldap")
        self.conf = directory / "slapd.conf"
        # With bind_anon_dn, an empty password is accepted for any DN, as by Active Directory.
        self.conf.write_text("\n".join([
            *(f"include /etc/ldap/schema/{name}.schema"
              for name in ("core", "cosine", "inetorgperson")),
            "allow bind_anon_dn", f"TLSCertificateFile {pair.certfile}",
            f"TLSCACertificateFile {pair.cacertfile}", "TLSVerifyClient try",
            f"TLSCertificateKeyFile {pair.keyfile}", "moduleload back_mdb", "database mdb",
            f"suffix {BASE}", f"directory {directory}",
            f"access to dn.subtree=ou=former,{PEOPLE} by * read",
            "access to * by users read by anonymous auth", ""]))
        subprocess.run(["/usr/sbin/slapadd", "-q", "-f", self.conf],
                       input="\n".join(ENTRIES).encode(), check=True)
        self.start()

    def start(self) -> None:
        urls = f"ldap://127.0.0.1:{PLAIN_PORT} ldaps://127.0.0.1:{TLS_PORT}"
        self.process = subprocess.Popen(["/usr/sbin/slapd", "-d", "0", "-f", self.conf, "-h", urls])
        wait_until(self.listens, what="slapd")

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", TLS_PORT)) == 0

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()
