# Everything a developer or the CI runs. What is needed is built on first use,
# from the Go module proxy alone, into bin/.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := build

GO       ?= go
BIN      := $(CURDIR)/bin
PKG      ?= ./smoke ./test/e2e ./... # what takes longest comes first
FUZZTIME ?= 10s
FUZZPKG  ?= cmd collectors internal mesh
FUZZKEEP ?= 20

# The version comes by LDFLAGS, so that a clone which git does not trust builds, too. All is built
# with the same flags, so that nothing is compiled twice.
export GOFLAGS := $(shell $(GO) env GOFLAGS) -buildvcs=false -trimpath
export CGO_ENABLED := $(if $(RACE),1,0)

# Without git, or in a source archive, the binary says so in its version.
VERSION  ?= $(shell git describe --tags --match 'v*' --dirty 2>/dev/null | sed 's/^v//' | grep . || echo 0.0.0-dev)
REVISION ?= $(shell git rev-parse HEAD 2>/dev/null || echo unknown)
BRANCH   ?= $(shell git rev-parse --abbrev-ref HEAD 2>/dev/null || echo unknown)
# The time of the commit, not of the build: the same source gives the same bytes.
DATE     ?= $(shell git log -1 --format=%cd --date=format:%Y%m%d-%H:%M:%S 2>/dev/null || echo unknown)

version_pkg := github.com/prometheus/common/version
LDFLAGS   = -s -w -X $(version_pkg).Version=$(VERSION) -X $(version_pkg).Revision=$(REVISION) \
            -X $(version_pkg).Branch=$(BRANCH) -X $(version_pkg).BuildDate=$(DATE)

# Programs that only tests and lint run. A rule's go.sum changes with the pinned
# version, so an upgrade rebuilds them and nothing else does.
kube         := kube-apiserver kube-controller-manager kube-proxy kube-scheduler kubeadm kubectl kubelet kubemark
servers      := $(BIN)/etcd $(BIN)/helm $(BIN)/prometheus $(BIN)/promtool $(BIN)/promparse $(BIN)/promexpr $(BIN)/jsonschema $(BIN)/influxd-1.13 $(BIN)/nfpm $(BIN)/alertmanager-irc-relay $(addprefix $(BIN)/,$(kube))
linter       := $(BIN)/golangci-lint
build_server := CGO_ENABLED=0 $(GO) build

.PHONY: help
help: ## Show this list
	@grep -hE '^[a-z0-9-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/^([a-z0-9-]+):.*## (.*)/\1\t\2/' | expand -t 17

.PHONY: build
build: ## Build bin/grapevine, one static binary
	CGO_ENABLED=0 $(GO) build -ldflags '$(LDFLAGS)' -o $(BIN)/grapevine ./cmd/grapevine

# What is written to dist/ depends on the commit alone, and its tag is the version.
.PHONY: image
image: BRANCH := HEAD
image: build ## Write the binaries and container images for amd64 and arm64 to dist/
	rm -rf dist && mkdir dist
	for arch in amd64 arm64; do \
	  binary=dist/grapevine-$(VERSION)-linux-$$arch; \
	  CGO_ENABLED=0 GOARCH=$$arch $(GO) build -ldflags '$(LDFLAGS)' -o $$binary ./cmd/grapevine; \
	  $(BIN)/grapevine image --binary=$$binary >$$binary-image.tar; \
	done

.PHONY: release
release: image $(BIN)/nfpm $(BIN)/helm $(BIN)/cyclonedx-gomod ## Write all files of a release to dist/: also packages, the chart, SBOMs and checksums
	export VERSION=$(VERSION) SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct); \
	for ARCH in amd64 arm64; do \
	  export ARCH BINARY=dist/grapevine-$(VERSION)-linux-$$ARCH; \
	  for kind in deb rpm; do $(BIN)/nfpm package --config=deploy/packages/nfpm.yaml --packager=$$kind --target=dist; done; \
	  $(BIN)/cyclonedx-gomod bin -json -std -noserial -notimestamp -version=v$(VERSION) -output=$$BINARY.cdx.json $$BINARY; \
	done; \
	cp -rL deploy/helm/grapevine dist/chart; \
	find dist/chart -exec touch --date=@$$SOURCE_DATE_EPOCH {} +; \
	$(BIN)/helm package dist/chart --version=$(VERSION) --app-version=$(VERSION) --destination=dist; \
	rm -r dist/chart
	$(BIN)/helm template grapevine dist/grapevine-$(VERSION).tgz --namespace=kube-system --set=keySecret=grapevine --skip-tests >dist/kubernetes.yaml
	cp deploy/systemd/grapevine.service dist/
	cd dist && sha256sum * >SHA256SUMS

# Tests wait more than they compute, so more packages than processors run at a time. Both targets have
# the same flags, so that the second does not repeat what the first has run. make lint runs go vet.
go_test := $(GO) test -vet=off -timeout 30m -parallel 4

.PHONY: test
test: build $(BIN)/etcd $(if $(RACE),cc) ## Run the tests that need only Go (RACE=1, PKG=./mesh/..., TESTFLAGS='-run X')
	@$(MAKE) --no-print-directory -j2 test-agent test-programs

.PHONY: test-cluster
test-cluster: build $(servers) packages $(if $(RACE),cc) ## Run all tests, as root: those with Kubernetes nodes, networks and disks, too
	@GRAPEVINE_TEST=cluster $(MAKE) --no-print-directory -j2 test-agent test-programs

# These packages are tested without the race detector: the tests start programs, which it does not see, and in the
# simulations of mesh it crashes: https://github.com/golang/go/issues/78156.
without_race := grapevine\/(alerts|dashboards|mesh$$|test)

.PHONY: test-agent test-programs
test-agent:
	$(GO) list $(PKG) | sed -E '/$(without_race)/d' | CGO_ENABLED=$(if $(RACE),1,0) xargs -r $(go_test) -p 3 $(if $(RACE),-race) $(TESTFLAGS)
test-programs:
	$(GO) list $(PKG) | sed -En '/$(without_race)/p' | CGO_ENABLED=0 xargs -r $(go_test) -p $(if $(GRAPEVINE_TEST),2,3) $(TESTFLAGS)

# It renews the rows of docs/faults.md. OUT gets a directory of recordings for each fault: go run ./agent/diagnosis/evaluate bin/faults/*
.PHONY: test-faults
test-faults: kubeadm-programs k3s-programs $(BIN)/prometheus $(BIN)/chronyd ## Inject faults into a cluster of kubeadm, 90 minutes (ONLY=disk OUT=dir HEALTHY=30m ROUTINE=60m)
	CGO_ENABLED=0 $(GO) build -ldflags '-s -w' -overlay test/faults/testdata/overlay.json -o $(BIN)/grapevine-skew ./cmd/grapevine
	GRAPEVINE_TEST=faults $(GO) test -count=1 -v -timeout 5h -run '^TestFaults$$/($(ONLY))' ./test/faults \
	  -args -out=$(abspath $(or $(OUT),$(BIN)/faults)) -healthy=$(or $(HEALTHY),1m) -routine=$(or $(ROUTINE),1m)

.PHONY: kubeadm-programs
kubeadm-programs: build $(BIN)/etcd $(BIN)/etcdctl $(BIN)/crictl $(BIN)/coredns $(BIN)/helm $(addprefix $(BIN)/,$(kube)) packages
	CGO_ENABLED=0 $(GO) build -ldflags '-s -w' -o $(BIN)/podnetwork ./test/kubeadm/podnetwork

.PHONY: test-kubeadm
test-kubeadm: kubeadm-programs ## Type what the status advises, in a cluster of kubeadm (ONLY=healthy HEALTHY=30m)
	GRAPEVINE_TEST=kubeadm $(GO) test -count=1 -v -timeout 2h -run '^TestKubeadm$$/($(ONLY))' ./test/kubeadm -args -healthy=$(or $(HEALTHY),2m)

# HEAD needs its whole history: git fetch --unshallow.
.PHONY: test-release
test-release: build $(BIN)/nfpm $(BIN)/cyclonedx-gomod $(BIN)/etcd $(BIN)/etcdctl $(BIN)/crictl $(BIN)/coredns $(BIN)/helm $(addprefix $(BIN)/,$(kube)) packages ## Install, upgrade and remove a release as the documentation says, in a cluster of kubeadm (ONLY=chart)
	CGO_ENABLED=0 $(GO) build -ldflags '-s -w' -o $(BIN)/podnetwork ./test/kubeadm/podnetwork
	GRAPEVINE_TEST=release $(GO) test -count=1 -v -timeout 1h -run '^TestRelease$$/($(ONLY))' ./test/kubeadm

.PHONY: test-k3s
test-k3s: k3s-programs ## Run clusters that are shaped like those of k3s (ONLY=healthy HEALTHY=30m)
	GRAPEVINE_TEST=k3s $(GO) test -count=1 -v -timeout 2h -run '^TestK3s$$/($(ONLY))' ./test/k3s -args -healthy=$(or $(HEALTHY),1m)

.PHONY: k3s-programs
k3s-programs: build $(BIN)/etcd $(BIN)/kine $(BIN)/crictl $(BIN)/coredns $(addprefix $(BIN)/,$(kube)) packages
	CGO_ENABLED=0 $(GO) build -ldflags '-s -w' -o $(BIN)/k3s ./test/k3s/k3s

.PHONY: simulate
simulate: ## Run whole clusters in virtual time: small ones with random faults, and a large one (SEED=N NODES=300)
	@mkdir -p $(BIN) && $(GO) test -c -o $(BIN)/mesh.test ./mesh
	@for seed in $(or $(SEED),1 2 3 4 5 6 7 8 9 10); do $(BIN)/mesh.test -test.run '^TestChaos$$' -seed=$$seed || exit 1; done
	$(BIN)/mesh.test -test.run '^(TestCost|TestReturnAtAnotherAddress)$$' -test.v -nodes=$(or $(NODES),300)

.PHONY: pictures
pictures: packages ## Write the pictures of the status page to docs/images
	GRAPEVINE_TEST=cluster $(GO) test -count=1 -run '^TestPictures$$' ./test/browser -args -pictures=$(CURDIR)/docs/images

.PHONY: demo demo-duration
demo: demo-duration build $(BIN)/etcd $(BIN)/etcdctl ## Run three etcd members and three agents until Ctrl-C
	@exec test/demo/run
demo-duration:
	@[ -e $(BIN)/etcd ] || echo "The first time, this builds Grapevine and etcd, which takes a few minutes."

.PHONY: bench
bench: ## Run the benchmarks, then bench-agent, then bench-scrape
	$(GO) test -run '^$$' -bench . -benchmem $(PKG)
	@$(MAKE) --no-print-directory bench-agent
	@$(MAKE) --no-print-directory bench-scrape

.PHONY: bench-program
bench-program:
	@mkdir -p $(BIN) && $(GO) build -o $(BIN)/bench ./test/bench

.PHONY: bench-agent
bench-agent: bench-program build packages $(BIN)/etcd $(BIN)/node_exporter $(addprefix $(BIN)/,$(kube)) ## Measure the agent beside node_exporter (BENCH_ARGS='--duration=10m')
	@exec $(BIN)/bench agent $(BENCH_ARGS)

.PHONY: bench-scrape
bench-scrape: bench-program bench-packages ## Measure scrapes of a cluster beside Pushgateway (BENCH_SCRAPE_ARGS='--nodes=1000')
	@exec $(BIN)/bench scrape $(BENCH_SCRAPE_ARGS)

.PHONY: bench-clients
bench-clients: bench-program packages ## Measure the memory of an agent with slow clients (BENCH_CLIENTS_ARGS='--clients=1000')
	@exec $(BIN)/bench clients $(BENCH_CLIENTS_ARGS)

.PHONY: bench-mesh
bench-mesh: ## Measure how frames spread in the mesh, in virtual time (NODES=1000 LOSS=0.02 DEAD=0.02)
	@$(GO) test -count=1 -timeout 3h -v -run '^TestSpread$$' ./test/benchmesh -args \
	  -nodes=$(or $(NODES),100) $(if $(LOSS),-loss=$(LOSS)) $(if $(DEAD),-dead=$(DEAD)) | grep -v '^='

.PHONY: lint
lint: $(linter) $(BIN)/readable ## Check formatting, go vet, golangci-lint and our own linter, tools/readable
	@unformatted=$$(gofmt -l $$(find . -name '*.go' -not -path './bin/*')); \
	if [ -n "$$unformatted" ]; then echo "not formatted, run make fmt:"; echo "$$unformatted"; exit 1; fi
	$(GO) vet ./...
	$(GO) vet -vettool=$(BIN)/readable ./...
	$(linter) run

.PHONY: vulnerabilities
vulnerabilities: $(BIN)/govulncheck ## Look for known vulnerabilities in the code that the program runs
	@status=0; out=$$($(BIN)/govulncheck ./cmd/grapevine 2>&1) || status=$$?; \
	if grep -q 'fetching vulnerabilities' <<<"$$out"; then \
	  echo "NOT CHECKED: no connection to the database of vulnerabilities"; exit 0; \
	fi; \
	echo "$$out"; exit $$status

.PHONY: fmt
fmt: $(linter) ## Format the source and group the imports
	$(linter) fmt

.PHONY: docs
docs: ## Generate docs/metrics.md, docs/checks.md, docs/api.md, alerts/prometheusrule.yaml, the schema of the chart and dashboards/*.json
	$(GO) run ./docs/gen
	$(GO) run ./dashboards/gen

.PHONY: docs-check
docs-check: ## Fail when the generated docs are not up to date
	@before=$$(mktemp -d); trap 'rm -rf "$$before"' EXIT; \
	files="docs/metrics.md docs/checks.md docs/api.md alerts/prometheusrule.yaml deploy/helm/grapevine/values.schema.json"; \
	cp $$files "$$before/"; \
	$(GO) run ./docs/gen; \
	for f in $$files; do \
	  diff -u "$$before/$${f##*/}" "$$f" || { echo "$$f was not up to date; it is now, commit it"; exit 1; }; \
	done

# What fuzzing finds to fail stays in testdata/fuzz, and is run by make test from
# then on. Go reports an end in the middle of an input as a failure; it is none.
.PHONY: fuzz
fuzz: ## Run every fuzz target (FUZZTIME=10s FUZZPKG='mesh internal/echo')
	@grep -rl --include='*_test.go' '^func Fuzz' $(FUZZPKG) | xargs -rn1 dirname | sort -u | while read -r dir; do \
	  tmp=$$(mktemp -d); $(GO) test -c -fuzz . -o "$$tmp/fuzz" "./$$dir"; \
	  cache="$$($(GO) env GOCACHE)/fuzz/$$($(GO) list "./$$dir")"; \
	  for f in $$(grep -hoE '^func Fuzz[A-Za-z0-9_]*' "$$dir"/*_test.go | cut -d' ' -f2); do \
	    out=$$(cd "$$dir" && "$$tmp/fuzz" -test.run '^$$' -test.fuzz "^$$f\$$" -test.fuzztime $(FUZZTIME) -test.fuzzminimizetime 2s \
	      -test.fuzzcachedir "$$cache" 2>&1 </dev/null) || \
	    if grep -q 'context deadline exceeded' <<<"$$out" && ! grep -q 'Failing input' <<<"$$out"; then :; else \
	      echo "$$out"; echo "==> FAILED: $$f in $$dir"; exit 1; \
	    fi; \
	    echo "$$dir $$f: $$(grep -E '^fuzz: elapsed' <<<"$$out" | tail -1 | cut -d, -f2-)"; \
	  done; \
	  rm -r "$$tmp"; \
	done

.PHONY: fuzz-keep
fuzz-keep: ## Keep in testdata/fuzz the FUZZKEEP (20) smallest inputs that fuzzing has found for each target
	@grep -rl --include='*_test.go' '^func Fuzz' $(FUZZPKG) | xargs -rn1 dirname | sort -u | while read -r dir; do \
	  for f in $$(grep -hoE '^func Fuzz[A-Za-z0-9_]*' "$$dir"/*_test.go | cut -d' ' -f2); do \
	    found="$$($(GO) env GOCACHE)/fuzz/$$($(GO) list "./$$dir")/$$f"; \
	    if [ -d "$$found" ]; then \
	      mkdir -p "$$dir/testdata/fuzz/$$f"; \
	      find "$$found" -type f -size -4k -printf '%s %p\n' | sort -n | sed "$$(($(FUZZKEEP) + 1)),\$$d" | cut -d' ' -f2- | xargs -r cp -t "$$dir/testdata/fuzz/$$f"; \
	    fi; \
	  done; \
	done

.PHONY: tools
tools: $(servers) $(linter) packages ## Install all that tests and lint run, also Debian packages: etcd, Kubernetes, container runtimes, ...

$(BIN)/etcd: tools/etcd/go.sum
	cd tools/etcd && $(build_server) -ldflags '-s -w' -o $@ go.etcd.io/etcd/server/v3
	@touch $@

$(BIN)/etcdctl: tools/etcd/go.sum
	cd tools/etcd && $(build_server) -ldflags '-s -w' -o $@ go.etcd.io/etcd/etcdctl/v3
	@touch $@

# Its go.mod has the version, too.
$(BIN)/crictl: tools/crictl/go.sum
	cd tools/crictl && $(build_server) -ldflags '-s -w -X sigs.k8s.io/cri-tools/pkg/version.Version=v1.34.0' -o $@ sigs.k8s.io/cri-tools/cmd/crictl
	@touch $@

$(BIN)/coredns: tools/coredns/main.go tools/coredns/go.sum
	cd tools/coredns && $(build_server) -ldflags '-s -w' -o $@ .
	@touch $@

$(BIN)/kine: tools/kine/go.sum
	cd tools/kine && $(build_server) -ldflags '-s -w' -o $@ github.com/k3s-io/kine
	@touch $@

$(BIN)/helm: tools/helm/go.sum
	cd tools/helm && $(build_server) -ldflags '-s -w' -o $@ helm.sh/helm/v4/cmd/helm
	@touch $@

$(BIN)/node_exporter: tools/node_exporter/go.sum
	cd tools/node_exporter && $(build_server) -ldflags '-s -w' -o $@ github.com/prometheus/node_exporter
	@touch $@

# Module v0.315.0 is release 3.15.0. Without the tags, a dozen clouds' service discoveries are built in.
$(BIN)/prometheus $(BIN)/promtool: tools/prometheus/go.sum
	cd tools/prometheus && $(build_server) -tags remove_all_sd,enable_kubernetes_sd \
	  -ldflags '-s -w -X $(version_pkg).Version=3.15.0' -o $@ github.com/prometheus/prometheus/cmd/$(@F)
	@touch $@

$(BIN)/nfpm: tools/release/go.sum
	cd tools/release && $(build_server) -ldflags '-s -w' -o $@ github.com/goreleaser/nfpm/v2/cmd/nfpm
	@touch $@

$(BIN)/cyclonedx-gomod: tools/release/go.sum
	cd tools/release && $(build_server) -ldflags '-s -w' -o $@ github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod
	@touch $@

# tools/influxdb/flux replaces the files of its query language that need a Rust library.
$(BIN)/influxd-1.13: tools/influxdb/go.sum $(shell find tools/influxdb/flux -name '*.go')
	rm -rf $@.src && cp -r tools/influxdb $@.src
	cd $@.src && $(GO) mod vendor && cp -r flux vendor/github.com/influxdata/ && \
	  $(build_server) -ldflags '-s -w' -o $@ github.com/influxdata/influxdb/cmd/influxd
	@rm -r $@.src && touch $@

$(BIN)/promparse $(BIN)/promexpr: $(BIN)/%: tools/prometheus/%/main.go tools/prometheus/go.sum
	cd tools/prometheus && $(build_server) -ldflags '-s -w' -o $@.new ./$*
	@mv $@.new $@

$(BIN)/jsonschema: tools/jsonschema/go.sum
	cd tools/jsonschema && $(build_server) -ldflags '-s -w' -o $@ github.com/santhosh-tekuri/jsonschema/cmd/jv
	@touch $@

# Kubernetes' packages cannot tell their version by themselves.
kube_pkg     := k8s.io/component-base/version
kube_ldflags := -X $(kube_pkg).gitVersion=v1.35.4 -X $(kube_pkg).gitMajor=1 -X $(kube_pkg).gitMinor=35 \
                -X $(kube_pkg).gitTreeState=clean -X $(kube_pkg).gitCommit=v1.35.4 -X $(kube_pkg).buildDate=1970-01-01T00:00:00Z
$(BIN)/kube: tools/kube/main.go tools/kube/go.sum
	cd tools/kube && $(build_server) -ldflags '-s -w $(kube_ldflags)' -o $@.new .
	@mv $@.new $@

# Each is that one program by another name. Tests that run meanwhile find either
# the old program or the new one, whole.
$(addprefix $(BIN)/,$(kube)): $(BIN)/kube
	@ln -sf kube $@.new && mv $@.new $@

$(BIN)/readable: tools/readable/go.sum $(wildcard tools/readable/*.go)
	cd tools/readable && $(GO) test ./... && $(build_server) -o $@ .

$(BIN)/golangci-lint: tools/golangci-lint.version
	GOBIN=$(BIN) $(GO) install github.com/golangci/golangci-lint/v2/cmd/golangci-lint@$$(cat $<)
	@touch $@

$(BIN)/govulncheck: tools/govulncheck.version
	GOBIN=$(BIN) $(GO) install golang.org/x/vuln/cmd/govulncheck@$$(cat $<)
	@touch $@

# It forwards notifications of Alertmanager to a chat.
$(BIN)/alertmanager-irc-relay:
	$(call unpack,$(@F),usr/bin/$(@F))

$(BIN)/chronyd:
	$(call unpack,chrony,usr/bin/chronyc usr/sbin/chronyd)

# unpack copies FILES of a Debian PACKAGE to bin/. The package is not installed, because it would run a service.
define unpack
mkdir -p $(BIN) && dir=$$(mktemp -d) && cd $$dir && \
  { apt-get download -q $(1) || { apt-get update -q && apt-get download -q $(1); }; } && \
  dpkg-deb --extract *.deb . && cp $(2) $(BIN)/ && rm -r $$dir
endef

# The race detector needs a C compiler.
.PHONY: cc
cc:
	@command -v "$$($(GO) env CC)" >/dev/null && exit 0; \
	if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
	  apt-get update -q && apt-get install -qy --no-install-recommends gcc libc6-dev; \
	else \
	  echo "the race detector needs a C compiler: apt-get install gcc libc6-dev"; exit 1; \
	fi

# Debian packages: what tests start on hosts of their own, and what runbooks have people type.
packages      := containerd runc containernetworking-plugins docker.io iptables nftables iproute2 conntrack e2fsprogs dnsmasq-base dbus-daemon \
                 prometheus-alertmanager etcd-client bind9-dnsutils curl ethtool iputils-ping iputils-tracepath netcat-openbsd \
                 openssl procps rpm smartmontools sysstat systemd tcpdump chromium fonts-inter influxdb victoria-metrics haproxy iputils-arping
package_files := containerd runc /usr/lib/cni/bridge dockerd iptables nft ip conntrack mkfs.ext4 dnsmasq dbus-daemon \
                 prometheus-alertmanager etcdctl dig curl ethtool ping tracepath nc \
                 openssl ps rpm smartctl iostat systemctl tcpdump chromium influxd victoria-metrics haproxy arping
.PHONY: packages
packages:
	@$(call install,$(packages),$(package_files))

.PHONY: bench-packages
bench-packages:
	@$(call install,prometheus-pushgateway,prometheus-pushgateway)

# install PACKAGES, unless all FILES exist. Installed packages are not upgraded,
# and a policy keeps their daemons from being started.
define install
for file in $(2); do command -v "$$file" >/dev/null || missing=1; done; \
if [ -z "$${missing:-}" ]; then exit 0; fi; \
if [ "$$(id -u)" = 0 ] && command -v apt-get >/dev/null; then \
  if [ ! -e /usr/sbin/policy-rc.d ]; then \
    printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d; chmod +x /usr/sbin/policy-rc.d; \
    trap 'rm /usr/sbin/policy-rc.d' EXIT; \
  fi; \
  apt-get -o DPkg::Lock::Timeout=300 update -q && \
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -qy --no-install-recommends --no-upgrade $(1); \
else \
  echo "missing packages, run as root: apt-get install $(1)"; exit 1; \
fi
endef

.PHONY: clean
clean: ## Remove all that was built
	rm -rf $(BIN) dist
