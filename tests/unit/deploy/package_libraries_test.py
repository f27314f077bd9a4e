"""Which libraries deploy/package/libraries.py copies, and which it leaves to the system."""

import hashlib
import pathlib
import re
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]
LIBRARY = "libstdc++.so.6"


def copied(folder, version, options):
    """Returns the copy of the library, for a program that needs that version of its symbols."""
    (folder / "library.c").write_text("int answer(void) { return 0; }")
    (folder / "program.c").write_text("int answer(void); int main(void) { return answer(); }")
    (folder / "versions").write_text(f"{version} {{ global: answer; }};")
    for arguments in (["-shared", "-fPIC", f"-Wl,-soname,{LIBRARY},--version-script,versions",
                       "library.c", "-o", LIBRARY],
                      ["program.c", LIBRARY, f"-Wl,-rpath,{folder}", "-o", "program"]):
        subprocess.run(["clang-22", *arguments], cwd=folder, check=True)
    subprocess.run([ROOT / "deploy/package/libraries.py", folder / "into", *options,
                    "--of", folder / "program"], check=True)
    return folder / "into" / LIBRARY


@pytest.mark.parametrize("options", [[], ["--compiler"], ["--all"]])
def test_a_newer_library_is_included_if_the_program_needs_it(tmp_path, options):
    copy = copied(tmp_path, "GLIBCXX_3.4.999", options)
    assert copy.read_bytes() == (tmp_path / LIBRARY).read_bytes()


@pytest.mark.parametrize("options", [[], ["--compiler"]])
def test_it_is_left_out_if_the_systems_library_suffices(tmp_path, options):
    assert not copied(tmp_path, "GLIBCXX_3.4", options).exists()


def test_the_archive_then_gets_the_file_of_the_systems_package(tmp_path):
    copy = copied(tmp_path, "GLIBCXX_3.4", ["--all"])
    lists = pathlib.Path("/var/lib/dpkg/info").glob("libstdc++6:*.md5sums")
    checksum = hashlib.md5(copy.read_bytes(), usedforsecurity=False).hexdigest()
    assert any(checksum in path.read_text() for path in lists)


def test_libcurl_and_what_only_it_needs_are_left_to_the_system(tmp_path):
    (tmp_path / "program.c").write_text("int main(void) { return 0; }")
    subprocess.run(["clang-22", "program.c", "-Wl,--no-as-needed", "-lcurl", "-lldap",
                    "-o", "program"], cwd=tmp_path, check=True)

    def names(folder, *options):
        subprocess.run([ROOT / "deploy/package/libraries.py", folder, *options, "--of", "program"],
                       cwd=tmp_path, check=True)
        return {re.split(r"[-.]", path.name)[0] for path in (tmp_path / folder).iterdir()}

    assert names("package") == {"libldap", "liblber", "libsasl2"}
    assert names("archive", "--all") >= {"libcurl", "libnghttp2", "libldap", "libgnutls"}
