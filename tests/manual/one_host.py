"""Follows a page of the manual whose commands all run in one shell."""

import subprocess

from steps import Run, check, paired


def local_shell(timeout, **options):
    return lambda command: subprocess.run(
        ["bash", "-o", "pipefail", "-c", command], text=True, timeout=timeout, check=False,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)


class OneHost:
    """Takes the place of Machines. `shell` runs a command after the `replacements` are made."""

    def __init__(self, shell, replacements):
        self.shell, self.replacements = shell, replacements

    def __getitem__(self, _number):
        return self

    def to_local(self, command):
        for shown, local in self.replacements.items():
            command = command.replace(shown, local)
        return command

    def to_manual(self, output):
        for shown, local in self.replacements.items():
            output = output.replace(local, shown) if local else output
        return output

    def run(self, command, _typed="", _watch=None):
        done = self.shell(command)
        return done.returncode, done.stdout

    def follow(self, page, steps):
        for step, command in paired(page, steps):
            if isinstance(step, Run):
                check(self, step, command, page)
            elif callable(step):
                step(self)
