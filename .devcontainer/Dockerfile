# Debian 12 with what `tests/run quick` needs, and the languages of the other tests. The longer runs
# install the rest themselves. The build context is the root of the repository.
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:2.9.0
ARG RUST=rust:1.100-slim

FROM ${MICROMAMBA} AS micromamba
FROM ${RUST} AS rust

FROM ${BASE}
# It fetches the languages, the packages' libraries, Helm and actionlint.
COPY --from=micromamba /bin/micromamba /usr/local/bin/micromamba
COPY --from=rust /usr/local/rustup/toolchains /usr/local/libexec/warren-rust
COPY deploy/install-packages deploy/install-cmake deploy/packages.txt deploy/packages-test.txt \
     tests/runner/packages/tidy.txt .devcontainer/install-tools .python-version /tmp/deploy/
# The tests download from mirrors too, so the system trusts the authorities of deploy/base-image.
ENV SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt \
    NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt
# The checkout belongs to the host's user, and the tests run as root.
RUN if [ -f /etc/mirror-authorities.pem ]; then \
      install -D -m 644 /etc/mirror-authorities.pem /usr/local/share/ca-certificates/mirror.crt; fi \
 && echo curl >/tmp/deploy/tools.txt \
 && /tmp/deploy/install-packages /tmp/deploy/*.txt \
 && /tmp/deploy/install-cmake \
 && /tmp/deploy/install-tools "$(cat /tmp/deploy/.python-version)" \
 && ln -s /usr/local/libexec/warren-rust/*/bin/cargo /usr/local/libexec/warren-rust/*/bin/rustc \
      /usr/local/bin \
 && rm -rf /tmp/deploy /var/lib/apt/lists/* \
 && git config --system --add safe.directory /workspace
# The compiler's cache and the tests' downloads outlive the container.
ENV XDG_CACHE_HOME=/workspace/build/cache LANG=C.UTF-8
WORKDIR /workspace
