# Common tasks. `make` lists them.

KUBECTL ?= kubectl --context=minikube
MINIKUBE ?= minikube
DOCKER ?= docker
IMAGE ?= likewise:latest
BUILD_FOR_WASM ?= cargo build
KEY := deploy/kubernetes/base/cluster.key
OVERLAY := deploy/kubernetes/minikube

# `make compose` keeps the backup of an operator who has set one up.
COMPOSE_FILES := -f deploy/compose/compose.yaml
ifneq ($(wildcard deploy/compose/s3.env),)
COMPOSE_FILES += -f deploy/compose/compose.backup.yaml
endif

# Prints the command for a first like at the URL $(1). Without the token file $(2), the operator has chosen who gets access.
first_like = if [ -e $(2) ]; then echo 'Like a post: curl -X PUT -H "Authorization: Bearer $$(cat $(2))"' "$(1)/v1/posts/hello/likes/ann"; fi

.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
.PHONY: help run reload down local compose image lab package wheels manifests test verify lint screenshots hooks

help: ## List what can be made
	@sed -n 's/^\([a-z]*\):.*## \(.*\)/  \1 \2/p' Makefile | awk '{ name = $$1; $$1 = ""; printf "  %-13s%s\n", name, $$0 }'

local: ## Run a cluster of three on this machine, with nothing kept
	cargo run --release -- demo

test: ## Run the tests
	cargo test

verify: ## Run all tests, also the long ones: simulator, model checker, browser, failure drills
	cargo test --workspace

lint: ## Check format and lints
	.ci/run lint

compose: ## Run three nodes, Prometheus and Grafana by Docker Compose
	deploy/first-token compose compose.token $(DOCKER) compose $(COMPOSE_FILES)
	$(DOCKER) compose $(COMPOSE_FILES) up --build --detach --wait
	@echo "Likewise is at http://127.0.0.1:8081, and Grafana at http://127.0.0.1:3000. To stop both: $(DOCKER) compose -p likewise stop"
	@$(call first_like,http://127.0.0.1:8081,compose.token)

image: ## Build the container image
	$(DOCKER) build -t $(IMAGE) -f deploy/Dockerfile .

lab: ## Make the lab, a web page that runs the protocol in a browser. Once before: rustup target add wasm32-unknown-unknown
	$(BUILD_FOR_WASM) --profile lab --target wasm32-unknown-unknown --package likewise-lab --lib
	cargo run --quiet --package likewise-lab --example page -- target/wasm32-unknown-unknown/lab/likewise_lab.wasm target/lab/likewise.html

package: ## Make the files of a release: archive, Debian package, Python wheels, SBOM and checksums
	deploy/package/build

wheels: ## Make only the Python wheels, one with the client and, on Linux, one with the command `likewise`
	deploy/package/wheels

manifests: ## Test the Kubernetes files and the chart, and render them into target/rendered; needs Rust
	.ci/run manifests

screenshots: lab ## Take the pictures of the documentation anew, in Chromium; needs img2webp
	rm -f target/screenshots/split-*.png
	CI=true cargo test -p likewise-browser
	mkdir -p docs/images
	cp target/screenshots/sample.png docs/images/dashboard.png
	cp target/screenshots/buttons.png docs/images/buttons.png
	img2webp -loop 0 -lossy -q 55 -d 170 target/screenshots/split-*[02468].png -o docs/images/split.webp

hooks: ## Let git check each commit
	git config core.hooksPath .githooks

run: minikube-image $(KEY) ## Bring a cluster of three up on minikube
	docker=$$($(MINIKUBE) docker-env) && eval "$$docker" && \
		KUBECTL="$(KUBECTL)" DOCKER="$(DOCKER)" deploy/first-token minikube minikube.token $(OVERLAY) $(IMAGE)
	$(KUBECTL) apply -k $(OVERLAY)
	$(KUBECTL) rollout status statefulset/likewise --timeout=5m
	@echo "Likewise is at http://$$($(MINIKUBE) ip):31001; where that can't be reached: $(MINIKUBE) service likewise"
	@$(call first_like,http://$$($(MINIKUBE) ip):31001,minikube.token)

reload: minikube-image ## Build the image anew, and restart the nodes on minikube one after the other
	$(KUBECTL) rollout restart statefulset/likewise
	$(KUBECTL) rollout status statefulset/likewise --timeout=5m

down: ## Take the cluster on minikube down; its volumes, key and tokens stay, and `make run` brings the likes back
	$(KUBECTL) delete statefulset,service,configmap,poddisruptionbudget,networkpolicy,serviceaccount -l app.kubernetes.io/name=likewise

.PHONY: minikube-image
minikube-image:
	docker=$$($(MINIKUBE) docker-env) && eval "$$docker" && $(DOCKER) build -t $(IMAGE) -f deploy/Dockerfile .

# Made by the image itself, so that it takes no more than minikube to run this.
$(KEY): | minikube-image
	docker=$$($(MINIKUBE) docker-env) && eval "$$docker" && umask 077 && $(DOCKER) run --rm $(IMAGE) keygen > $@
