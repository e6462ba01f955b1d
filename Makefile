# The commands of the project; `make help` lists them.
#
# Build, lint and tests share one profile (release), one selection of packages (the workspace) and
# one target directory, so that every crate is compiled once. scripts/cargo selects the RocksDB library.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
MAKEFLAGS += --no-print-directory
.DEFAULT_GOAL := help

# Outside the checkout, so that every checkout of a machine shares what was compiled.
export CARGO_TARGET_DIR ?= $(HOME)/.cache/squorum/target
export SQUORUM_VENV ?= $(HOME)/.cache/squorum/venv
export SQUORUM_BINARY ?= $(CARGO_TARGET_DIR)/release/squorum
export PATH := $(HOME)/.cargo/bin:$(PATH):$(HOME)/.cache/squorum/tools/bin

SELECTION := --release --locked --workspace
PYTHON := $(SQUORUM_VENV)/bin/python
PYTHON_SOURCES := cluster-tests examples scripts scripts/follow-readme scripts/free-ports crates/api/aws/codegen
RUST_CLIENT := cluster-tests/clients/rust/Cargo.toml
PEER_LOAD_MANIFEST := scripts/bench-peers/peer-load/Cargo.toml
# Arguments of `squorum serve` for `make run`, of `squorum bench` for `make bench`.
ARGS ?=
# How many nodes `make bench` measures.
NODES ?= 1
# The areas that `make test-long` runs, separated by spaces. The default is all of them.
AREA ?=
export PYTEST_ARGS ?=

.PHONY: help
help: ## list the commands
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## (.*)/\1\t\2/' | expand -t 20

.PHONY: run
run: build ## build and serve one node on http://localhost:9324 (ARGS="--data-dir …")
	@exec env -u SQUORUM_BINARY -u SQUORUM_VENV "$(SQUORUM_BINARY)" serve $(ARGS)

.PHONY: cluster
cluster: build ## start three nodes in containers, with Docker if need be (SECURE=1: with access keys, TLS and a master key)
	@scripts/start-docker-engine
	@scripts/build-image
	@scripts/start-cluster

.PHONY: cluster-down
cluster-down: ## stop the three nodes and remove their containers; their data stays
	@scripts/compose down

.PHONY: cluster-destroy
cluster-destroy: ## stop the three nodes and delete their data
	@scripts/compose down --volumes

.PHONY: build
build: ## install what the build needs and build the release binaries
	@scripts/install-build-tools
	scripts/cargo build $(SELECTION) --bin squorum

.PHONY: package
package: ## build packages into dist/: Debian, pip, image, tarball (with their own binary; about an hour)
	@scripts/install-build-tools
	@scripts/build-distribution
	@SQUORUM_BINARY=$(CARGO_TARGET_DIR)/distribution/squorum python3 scripts/package dist

.PHONY: test-quick
test-quick: ## run the unit tests and the API's acceptance tests, which need neither root nor Docker
	@python3 scripts/tiers quick $(AREA)

.PHONY: test
test: ## run a short form of every kind of test
	@python3 scripts/tiers standard $(AREA)

.PHONY: test-long
test-long: ## run every campaign at full size and every client, which takes hours (AREA=disks for one area)
	@python3 scripts/tiers long $(AREA)

.PHONY: test-clients
test-clients: build ## run every client of docs/develop/clients.md against open nodes, and over TLS against closed ones
	@scripts/install-test-tools
	@scripts/install-clients --all
	$(PYTHON) -m pytest cluster-tests/tests/clients --squorum-every-client $(PYTEST_ARGS)
	$(PYTHON) -m pytest cluster-tests/tests/clients --squorum-every-client --squorum-secured --squorum-encrypted $(PYTEST_ARGS)

.PHONY: reliability
reliability: export SQUORUM_LONG := 1
reliability: export SQUORUM_REPORT_DIR := $(CURDIR)/docs/evidence/reliability
reliability: build ## run the rows of docs/evidence/reliability.md at full size and keep the runs (an hour)
	@scripts/install-test-tools
	@scripts/install-released
	$(PYTHON) -m pytest cluster-tests --squorum-measured $(PYTEST_ARGS) || status=$$?; \
	$(MAKE) reliability-page; exit $${status:-0}

.PHONY: reliability-page
reliability-page: ## write docs/evidence/reliability.md from the runs kept in docs/evidence/reliability
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.reliability

.PHONY: compare-servers
compare-servers: build ## the same calls to moto, ministack, LocalStack and a node (ARGS=--write keeps what differs)
	@scripts/install-test-tools
	@scripts/install-peer-servers
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.differential $(ARGS)

.PHONY: compatibility-page
compatibility-page: ## write docs/reference/sqs-compatibility.md from the code, the tests and the comparison
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.compatibility

.PHONY: failover-picture
failover-picture: build ## draw docs/evidence/failover.svg: what `squorum bench` sees of a node's death
	@scripts/install-test-tools
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.failover_picture docs/evidence/failover.svg

.PHONY: simulation
simulation: ## simulate clusters by seed (ARGS="--layer queues --seed 7 --trace" for one)
	@scripts/install-build-tools
	@scripts/simulate $(ARGS)

.PHONY: fuzz
fuzz: ## fuzz what reads requests, a minute a target (SQUORUM_LONG=1: half an hour)
	@scripts/install-build-tools
	@scripts/fuzz $(ARGS)

.PHONY: bench
bench: build ## measure send and pipeline, batch 1 and 10, on fresh nodes (NODES=3 ARGS="--size 100")
	@scripts/with-nodes $(NODES) squorum bench send pipeline --batch 1,10 $(ARGS)

.PHONY: verify
verify: lint clippy ## run `make lint` and `make clippy`; changes no file

.PHONY: lint
lint: ## check formats, Python lints and types, workflows, dependencies and licences
	cargo fmt --all --check
	cargo fmt --manifest-path $(RUST_CLIENT) --check
	cargo fmt --manifest-path $(PEER_LOAD_MANIFEST) --check
	@scripts/install-verify-tools
	$(SQUORUM_VENV)/bin/ruff format --check $(PYTHON_SOURCES)
	$(SQUORUM_VENV)/bin/ruff check $(PYTHON_SOURCES)
	@if command -v actionlint >/dev/null; then echo actionlint; actionlint .github/workflows/*.yml; \
	else echo "Skipped the check of the workflows: install actionlint or micromamba."; fi
	cargo deny --locked check bans licenses sources
	cd cluster-tests && $(SQUORUM_VENV)/bin/mypy
	$(SQUORUM_VENV)/bin/mypy --strict scripts/tiers
	$(SQUORUM_VENV)/bin/mypy --strict scripts/planted_bugs

.PHONY: clippy
clippy: ## check the Rust lints
	@scripts/install-build-tools
	scripts/cargo clippy $(SELECTION) --all-targets -- -D warnings

.PHONY: fix
fix: ## write what `make verify` would complain about, as far as tools can
	@scripts/install-build-tools
	@scripts/install-verify-tools
	scripts/cargo clippy $(SELECTION) --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all
	cargo fmt --manifest-path $(RUST_CLIENT)
	cargo fmt --manifest-path $(PEER_LOAD_MANIFEST)
	$(SQUORUM_VENV)/bin/ruff check --fix $(PYTHON_SOURCES)
	$(SQUORUM_VENV)/bin/ruff format $(PYTHON_SOURCES)
