# Debian 12 with what `tests/run quick` needs. The longer runs install the rest themselves. The build
# context is the root of the repository.
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:2.9.0

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE}
# It fetches the packages' libraries, Helm and actionlint.
COPY --from=micromamba /bin/micromamba /usr/local/bin/micromamba
COPY deploy/install-packages deploy/packages.txt deploy/packages-test.txt \
     tests/runner/packages/tidy.txt /tmp/deploy/
# The checkout belongs to the host's user, and the tests run as root.
RUN /tmp/deploy/install-packages /tmp/deploy/*.txt \
 && rm -rf /tmp/deploy /var/lib/apt/lists/* \
 && git config --system --add safe.directory /workspace
# The compiler's cache and the tests' downloads outlive the container.
ENV XDG_CACHE_HOME=/workspace/build/cache LANG=C.UTF-8
WORKDIR /workspace
