# shellcheck shell=bash
# Sourced by tests/run: installs what the selected tests need, and nothing else.

# install_system_packages NAME...: the lists are in tests/runner/packages.
install_system_packages() {
  local lists=(deploy/packages.txt deploy/packages-test.txt) name need
  [[ ${WARREN_SKIP_PACKAGES:-} != 1 ]] || return 0
  for name; do
    for need in $(needs_of "$name"); do
      lists+=("tests/runner/packages/$need.txt")
    done
  done
  [[ ${WARREN_PRESET:-} != tsan ]] || lists+=(tests/runner/packages/tsan.txt)
  deploy/install-packages "${lists[@]}"
}

# Creates build/venv if necessary, and puts it on the PATH.
install_python_packages() {
  local venv=$PWD/build/venv python=/usr/bin/python3
  if ! "$venv/bin/pip" --version &>/dev/null; then
    # The distribution's Python is built with profile-guided optimisation, unlike pyenv's.
    "$python" -c 'import ensurepip, sys; assert sys.version_info >= (3, 11)' 2>/dev/null ||
      python=python3
    "$python" -m venv "$venv"
  fi
  if ! cmp -s tests/requirements.txt "$venv/installed.txt"; then
    echo "Installing the tests' Python packages into build/venv ..."
    "$venv/bin/pip" install --quiet --disable-pip-version-check --no-compile \
      -r tests/requirements.txt || {
      echo "tests/run: pip could not install tests/requirements.txt; is there a network?" >&2
      return 1
    }
    cp tests/requirements.txt "$venv/installed.txt"
  fi
  # Python compiles the modules that the tests import, once. They are a small part of the packages.
  unset PYTHONDONTWRITEBYTECODE
  export PATH="$venv/bin:$PATH" WARREN_TEST_PYTHON="$venv/bin/python3"
}
