#!/usr/bin/env python3
"""Builds the web UI: writes index.html and its assets into OUT_DIR, and nothing anywhere else.

It needs only Python and esbuild. The libraries in package-lock.json are downloaded on first use.
"""

import argparse
import os
import pathlib
import shutil
import subprocess
import sys

sys.dont_write_bytecode = True

import help_page
import npm_packages

HERE = pathlib.Path(__file__).resolve().parent


def bundle(modules: pathlib.Path, out: pathlib.Path) -> None:
    esbuild = shutil.which("esbuild")
    if not esbuild:
        sys.exit("build.py: esbuild is missing: run deploy/install-packages")
    banner = "/*! Includes third-party libraries. Their licences are in licenses.txt. */"
    done = subprocess.run(
        [esbuild, "app=src/main.tsx", f"--outdir={out}", "--bundle", "--minify", "--format=esm",
         "--target=es2022", "--jsx=automatic", "--jsx-import-source=preact", "--log-level=warning",
         f"--banner:js={banner}"],
        cwd=HERE, env=os.environ | {"NODE_PATH": str(modules)}, check=False)
    if done.returncode != 0:
        sys.exit(done.returncode)


def license_notices(modules: pathlib.Path, used: list[npm_packages.Library]) -> str:
    return "\n".join(f"{library.name} {library.version}\n\n"
                     + (modules / library.name / "LICENSE").read_text(encoding="utf-8")
                     for library in used)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("out", metavar="OUT_DIR", type=pathlib.Path)
    out = parser.parse_args().out.resolve()
    used = [library for library in npm_packages.locked() if not library.for_development]
    modules = npm_packages.install(used)
    out.mkdir(parents=True, exist_ok=True)
    bundle(modules, out)
    for file in (HERE / "static").iterdir():
        shutil.copyfile(file, out / file.name)
    (out / "troubleshooting.html").write_text(help_page.render(), encoding="utf-8")
    (out / "licenses.txt").write_text(license_notices(modules, used), encoding="utf-8")


if __name__ == "__main__":
    main()
