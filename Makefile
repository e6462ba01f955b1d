# Development commands. Run `make help` to list them.
#
# Builds, lints and tests use the same profile (release), the same packages (the whole workspace)
# and the same target directory, so every crate is compiled only once. scripts/cargo selects the
# RocksDB library.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
MAKEFLAGS += --no-print-directory
.DEFAULT_GOAL := help

# These directories are outside the checkout so that all checkouts on a machine share build output.
export CARGO_TARGET_DIR ?= $(HOME)/.cache/squorum/target
export SQUORUM_VENV ?= $(HOME)/.cache/squorum/venv
export SQUORUM_BINARY ?= $(CARGO_TARGET_DIR)/release/squorum
export PATH := $(HOME)/.cargo/bin:$(PATH):$(HOME)/.cache/squorum/tools/bin

SELECTION := --release --locked --workspace
PYTHON := $(SQUORUM_VENV)/bin/python
PYTHON_SOURCES := cluster-tests examples scripts scripts/follow-readme scripts/free-ports crates/api/aws/codegen
# The crates that only talk to a running cluster, and that must build without the consensus code.
CLIENT_CRATES := admin-api bench chaos cli function-runner migrate resources
RUST_CLIENT := cluster-tests/clients/rust/Cargo.toml
RUST_HANDLER := cluster-tests/clients/lambda/rust/Cargo.toml
PEER_LOAD_MANIFEST := scripts/bench-peers/peer-load/Cargo.toml
# Extra arguments for the command that a target runs, such as `squorum serve` for `make run`.
ARGS ?=
# The number of nodes that `make bench` starts.
NODES ?= 1
# The areas that `make test-long` runs, separated by spaces. The default is all of them.
AREA ?=
export PYTEST_ARGS ?=

.PHONY: help
help: ## list the available targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z-]+):.*## (.*)/\1\t\2/' | expand -t 20

.PHONY: run
run: build ## build and run a single node at http://localhost:9324 (ARGS="--data-dir …")
	@exec env -u SQUORUM_BINARY -u SQUORUM_VENV "$(SQUORUM_BINARY)" serve $(ARGS)

.PHONY: cluster
cluster: build ## run three nodes in Docker, installing it if needed (SECURE=1 adds authentication, TLS and encryption at rest)
	@scripts/start-docker-engine
	@scripts/build-image
	@scripts/start-cluster

.PHONY: cluster-down
cluster-down: ## stop the three nodes and remove their containers, but keep their data
	@scripts/compose down

.PHONY: cluster-destroy
cluster-destroy: ## stop the three nodes and delete their data
	@scripts/compose down --volumes

.PHONY: build
build: ## install the build dependencies and build the release binary
	@scripts/install-build-tools
	scripts/cargo build $(SELECTION) --bin squorum

.PHONY: console
console: ## rebuild the web console's bundle in console/dist, which the next `make build` embeds
	scripts/console build

.PHONY: package
package: ## build the Debian package, wheel, image and tarball in dist/, in about 75 minutes for x86-64 (MACHINES=aarch64 builds one)
	@scripts/install-build-tools
	@scripts/build-packages $(MACHINES)

.PHONY: test
test: ## run the Rust tests and the core cluster tests, which need neither root nor Docker
	@python3 scripts/tiers core $(AREA)

.PHONY: test-system
test-system: ## run the other cluster tests and the simulation in short form (some need root)
	@python3 scripts/tiers system $(AREA)

.PHONY: test-tools
test-tools: ## install the programs that `make test-system` needs, without running it
	@scripts/install-test-tools
	@scripts/install-clients

.PHONY: test-long
test-long: ## run every test suite at full size and with every client, which takes over a day (AREA=disks runs one area)
	@python3 scripts/tiers long $(AREA)

.PHONY: test-clients
test-clients: build ## test every client in docs/develop/clients.md, both with and without authentication and TLS
	@scripts/install-test-tools
	@scripts/install-clients --all
	$(PYTHON) -m pytest cluster-tests/tests/clients --squorum-every-client $(PYTEST_ARGS)
	$(PYTHON) -m pytest cluster-tests/tests/clients --squorum-every-client --squorum-secured --squorum-encrypted $(PYTEST_ARGS)

.PHONY: reference
reference: ## regenerate the pages and the OpenAPI document in docs/reference from the Rust source
	@scripts/install-build-tools
	@scripts/install-tool cargo-nextest
	SQUORUM_WRITE_DOCS=1 scripts/cargo nextest run $(SELECTION) -E 'test(reference_is_current)'

.PHONY: reliability
reliability: export SQUORUM_LONG := 1
reliability: export SQUORUM_REPORT_DIR := $(CURDIR)/docs/evidence/reliability
reliability: build ## run the tests in docs/evidence/reliability.md at full size and save the results (about 3.5 hours)
	@scripts/install-test-tools
	@scripts/install-released
	$(PYTHON) -m pytest cluster-tests --squorum-measured $(PYTEST_ARGS) || status=$$?; \
	$(MAKE) reliability-page; exit $${status:-0}

.PHONY: reliability-page
reliability-page: ## update the tables of docs/evidence/reliability.md from the results in docs/evidence/reliability
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.reliability

.PHONY: compatibility-page
compatibility-page: ## update the limits and error codes in docs/reference/sqs-compatibility.md
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.compatibility

.PHONY: failover-picture
failover-picture: build ## regenerate docs/evidence/chaos-report.html and failover.svg with `squorum chaos`
	"$(SQUORUM_BINARY)" chaos --seed 1 --report docs/evidence/chaos-report.html
	grep -o '<svg.*</svg>' docs/evidence/chaos-report.html >docs/evidence/failover.svg
	rm docs/evidence/chaos-report.jsonl

.PHONY: console-pictures
console-pictures: build ## regenerate the screenshots in docs/operate/console from ten minutes of simulated traffic
	@scripts/install-test-tools
	PYTHONPATH=cluster-tests $(PYTHON) -m squorum_tests.reports.console_pictures docs/operate/console $(ARGS)

.PHONY: simulation
simulation: ## run the deterministic simulation (ARGS="--layer queues --seed 7 --trace" runs one seed)
	@scripts/install-build-tools
	@scripts/simulate $(ARGS)

.PHONY: fuzz
fuzz: ## fuzz the request parsers for one minute each (30 minutes with SQUORUM_LONG=1)
	@scripts/install-build-tools
	@scripts/fuzz $(ARGS)

.PHONY: bench
bench: build ## benchmark the send and pipeline modes on temporary nodes, in batches of 1 and 10 (NODES=3 ARGS="--size 100")
	@scripts/with-nodes $(NODES) squorum bench send pipeline --batch 1,10 $(ARGS)

.PHONY: verify
verify: lint clippy ## run `make lint` and `make clippy` without changing any files

.PHONY: lint
lint: ## check formatting, Python lints and types, the web console, CI workflows, import cycles, dependencies and licenses
	cargo fmt --all --check
	cargo fmt --manifest-path $(RUST_CLIENT) --check
	cargo fmt --manifest-path $(RUST_HANDLER) --check
	cargo fmt --manifest-path $(PEER_LOAD_MANIFEST) --check
	@scripts/install-verify-tools
	$(SQUORUM_VENV)/bin/ruff format --check $(PYTHON_SOURCES)
	$(SQUORUM_VENV)/bin/ruff check $(PYTHON_SOURCES)
	@if command -v actionlint >/dev/null; then echo actionlint; actionlint .github/workflows/*.yml; \
	else echo "Skipped the workflow check. Install actionlint or micromamba to enable it."; fi
	cargo deny --locked check bans licenses sources
	@cargo tree --locked --prefix none $(addprefix -p squorum-,$(CLIENT_CRATES)) | awk '/^openraft / { found = 1 } END { exit found }' \
		|| { echo "These crates must not depend on openraft, even indirectly: $(CLIENT_CRATES)" >&2; exit 1; }
	$(SQUORUM_VENV)/bin/python scripts/folder_cycles.py
	cd cluster-tests && $(SQUORUM_VENV)/bin/mypy
	$(SQUORUM_VENV)/bin/mypy --strict scripts/folder_cycles.py scripts/ceilings.py
	$(SQUORUM_VENV)/bin/mypy --strict scripts/tiers
	$(SQUORUM_VENV)/bin/mypy --strict scripts/planted_bugs
	MYPYPATH=cluster-tests $(SQUORUM_VENV)/bin/mypy --strict --follow-imports=silent scripts/bench-peers/comparison scripts/bench-peers/features
	scripts/console check

.PHONY: clippy
clippy: ## run Clippy on the workspace
	@scripts/install-build-tools
	scripts/cargo clippy $(SELECTION) --all-targets -- -D warnings
# The workspace always enables the feature `rpc`, but the state machines must also build without it.
	scripts/cargo clippy --release --locked -p squorum-meta -p squorum-queue -- -D warnings

.PHONY: fix
fix: ## format the code and apply automatic lint fixes
	@scripts/install-build-tools
	@scripts/install-verify-tools
	scripts/cargo clippy $(SELECTION) --all-targets --fix --allow-dirty --allow-staged
	cargo fmt --all
	cargo fmt --manifest-path $(RUST_CLIENT)
	cargo fmt --manifest-path $(RUST_HANDLER)
	cargo fmt --manifest-path $(PEER_LOAD_MANIFEST)
	$(SQUORUM_VENV)/bin/ruff check --fix $(PYTHON_SOURCES)
	$(SQUORUM_VENV)/bin/ruff format $(PYTHON_SOURCES)
	scripts/console fix
