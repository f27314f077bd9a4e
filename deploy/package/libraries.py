#!/usr/bin/env python3
"""Copies the libraries that programs bring with them, and writes down what those are.

    libraries.py INTO --of PROGRAM... [--all | --compiler] [--doc FOLDER]

A library that every Debian and Ubuntu has, and mends there, is left to the system: glibc, the
compiler's, OpenSSL, libcurl, compression, PCRE, OpenLDAP's GnuTLS, and what only these need. --all
takes those as well, but for glibc. The compiler's libraries are also copied if the distribution's
are too old for the programs, and --compiler copies only those. FOLDER gets
libraries.txt (file, version, package, licence, checksum) and libraries-copyright.gz.

A library is Debian's, or of an environment of conda packages (environment.txt beside this program).
"""

import argparse
import gzip
import hashlib
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

GLIBC = re.compile(r"(linux-vdso|ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so.*")
OF_THE_SYSTEM = re.compile(
    r"lib(stdc\+\+|gcc_s|ssl|crypto|curl|z|zstd|lz4|bz2|pcre2-8|gnutls)\.so.*")
COMPILER_PACKAGES = {"libstdc++.so.6": "libstdc++6", "libgcc_s.so.1": "libgcc-s1"}


class Package(NamedTuple):
    name: str
    version: str
    licence: str
    copyright: str


def needed_by(programs: list[Path]) -> dict[str, Path]:
    """By the name that the loader asks for."""
    found = {}
    for program in programs:
        listed = subprocess.run(["ldd", program], check=True, capture_output=True, text=True).stdout
        for line in listed.splitlines():
            name, arrow, place = line.strip().partition(" => ")
            if "not found" in place:
                raise SystemExit(f"libraries.py: {program} needs {name}, which is not installed")
            if arrow:
                path = Path(place.split(" (")[0])
                found[name] = path.parent.resolve() / path.name
    return found


def not_of_the_system(programs: list[Path], libraries: dict[str, Path]) -> set[str]:
    """The libraries that the programs load without going through one of the system's."""
    found: set[str] = set()
    users = programs
    while users:
        headers = subprocess.check_output(["objdump", "--private-headers", *users], text=True)
        names = {name for name in re.findall(r"^ +NEEDED +(\S+)$", headers, re.MULTILINE)
                 if name in libraries and not OF_THE_SYSTEM.fullmatch(name)} - found
        found |= names
        users = [libraries[name] for name in names]
    return found


def symbol_versions(files: list[Path]) -> set[str]:
    """The versions of the compiler's libraries that the files define or require."""
    headers = subprocess.run(["objdump", "--private-headers", *files], check=True,
                             capture_output=True, text=True).stdout
    return set(re.findall(r" ((?:GLIBCXX|CXXABI|GCC)_[\d.]+)$", headers, re.MULTILINE))


def distribution_file(name: str) -> Path:
    """The package's own file, because its link may have been pointed at a newer library."""
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    listed = subprocess.check_output(
        ["dpkg-query", "-L", f"{COMPILER_PACKAGES[name]}:{architecture}"], text=True)
    return next(path for path in map(Path, listed.splitlines())
                if re.fullmatch(rf"{re.escape(name)}[.\d]*", path.name) and not path.is_symlink())


def choose_compiler_libraries(programs: list[Path], libraries: dict[str, Path]) -> set[str]:
    """A machine with a newer compiler loads that compiler's libraries. This replaces them with the
    distribution's where those suffice, and returns the names of the others."""
    stock = {name: distribution_file(name) for name in COMPILER_PACKAGES if name in libraries}
    users = programs + [path for name, path in libraries.items() if name not in stock]
    if stock and symbol_versions(users) - symbol_versions(list(stock.values())):
        return set(stock)
    libraries.update(stock)
    return set()


def debian_packages_of(libraries: list[Path]) -> dict[Path, Package]:
    if not libraries:
        return {}
    asked = {}
    for library in libraries:
        asked[str(library)] = library
        asked[f"/usr{library}" if not library.is_relative_to("/usr") else
              f"/{library.relative_to('/usr')}"] = library
    # It fails for each name that it does not know: a file has two, where /lib is /usr/lib.
    owners = subprocess.run(["dpkg-query", "-S", *asked], capture_output=True, text=True,
                            check=False).stdout
    found = {}
    for line in owners.splitlines():
        package, _, path = line.partition(": ")
        found[asked[path]] = package.split(":")[0]
    versions = subprocess.run(["dpkg-query", "-W", "-f", "${Package} ${Version}\n",
                               *set(found.values())], check=True, capture_output=True, text=True)
    version = dict(line.split(" ") for line in versions.stdout.splitlines())
    packages = {}
    for library, package in found.items():
        copyright_file = Path("/usr/share/doc") / package / "copyright"
        text = copyright_file.read_text(errors="replace") if copyright_file.exists() else ""
        packages[library] = Package(package, version[package], licence_in(text), text)
    return packages


def licence_in(text: str) -> str:
    """The short name that covers most of a package, by its machine-readable copyright file."""
    stated = re.search(r"^License: *(\S[^\n]*)", text, re.MULTILINE)
    return stated.group(1) if stated else "see copyright"


def conda_packages_of(environment: Path) -> dict[Path, Package]:
    """Of every file there; none, if that is no environment."""
    found = {}
    for record in sorted((environment / "conda-meta").glob("*.json")):
        package = json.loads(record.read_text())
        texts = sorted(Path(package["extracted_package_dir"], "info", "licenses").rglob("*"))
        of_all = Package(package["name"], f"{package['version']}-{package['build']}",
                         package["license"],
                         "\n".join(text.read_text(errors="replace") for text in texts
                                   if text.is_file()))
        found.update({environment / name: of_all for name in package["files"]})
    return found


def packages_of(libraries: list[Path]) -> dict[Path, Package]:
    found: dict[Path, Package] = {}
    for environment in {library.parent.parent for library in libraries}:
        found.update(conda_packages_of(environment))
    found.update(debian_packages_of([library for library in libraries if library not in found]))
    return found


def copy(library: Path, to: Path) -> None:
    shutil.copyfile(library, to)
    if (library.parent.parent / "conda-meta").exists():  # Debian's come without symbols
        subprocess.run(["strip", "--strip-unneeded", to], check=True)


def write_down(libraries: dict[str, Path], copies: Path, folder: Path) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    texts: dict[str, list[str]] = {}
    rows = []
    packages = packages_of(list(libraries.values()))
    for name, library in sorted(libraries.items()):
        package = packages.get(library, Package("none", "unknown", "unknown", ""))
        texts.setdefault(package.copyright, []).append(name)
        checksum = hashlib.sha256((copies / name).read_bytes()).hexdigest()
        rows.append(f"{name}\t{package.version}\t{package.name}\t{package.licence}\t{checksum}\n")
    (folder / "libraries.txt").write_text("".join(rows))
    copyrights = "\n".join(f"---- {', '.join(names)} ----\n\n{text}"
                           for text, names in texts.items())
    (folder / "libraries-copyright.gz").write_bytes(gzip.compress(copyrights.encode(), 9, mtime=0))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("into", type=Path)
    parser.add_argument("--of", nargs="+", type=Path, required=True)
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--all", action="store_true")
    selection.add_argument("--compiler", action="store_true")
    parser.add_argument("--doc", type=Path)
    options = parser.parse_args()

    needed = {name: path for name, path in needed_by(options.of).items()
              if not GLIBC.fullmatch(name)}
    newer = choose_compiler_libraries(options.of, needed)
    own = set() if options.compiler else not_of_the_system(options.of, needed)
    libraries = {name: path for name, path in needed.items()
                 if options.all or name in newer or name in own}
    options.into.mkdir(parents=True, exist_ok=True)
    for name, path in libraries.items():
        copy(path, options.into / name)
    if options.doc:
        write_down(libraries, options.into, options.doc)


if __name__ == "__main__":
    main()
