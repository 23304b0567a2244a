# Builds, checks and publishes a release for a tag. Started by hand, it does the same but publishes nothing.
# docs/internals/releasing.md lists the settings that it needs.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    name: build for ${{ matrix.architecture }}
    runs-on: ubuntu-24.04${{ matrix.architecture == 'arm64' && '-arm' || '' }}
    container:
      # The binary needs a glibc no newer than the one that it was built with, so this is the oldest system that we support.
      image: rust:1.100.1-bookworm
      # The check of the Debian package makes namespaces.
      options: --privileged --init
    timeout-minutes: 90
    strategy:
      matrix:
        architecture: [amd64, arm64]
    env:
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The check of the Debian package builds the previous release from the history.
          fetch-depth: 0
      - if: github.event_name == 'push'
        run: deploy/package/check-tag "$GITHUB_REF_NAME"
      - uses: ./.github/actions/prepare
      - run: verify/deploy/package/run "target/builds/files/$ARCHITECTURE"
      - run: deploy/package/image-files "target/builds/image/$ARCHITECTURE"
      # The lab is the same for all architectures. The job `collect` adds each folder of `files` to the release.
      - if: matrix.architecture == 'amd64'
        run: |
          .ci/lab
          install -D --mode 644 target/lab/likewise.html target/builds/files/lab/likewise-lab.html
          deploy/package/licenses target/lab/licenses likewise-lab
          cat target/lab/licenses/* >target/builds/files/lab/likewise-lab-licenses.txt
          cd target/builds/files/lab
          sha256sum likewise-lab* >SHA256SUMS
      # An artifact would lose the modes of the files and the empty folder `data`.
      - run: tar --create --file "target/$ARCHITECTURE.tar" --directory target builds
      - uses: actions/upload-artifact@v7
        with:
          name: build-${{ matrix.architecture }}
          path: target/${{ matrix.architecture }}.tar

  collect:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          pattern: build-*
      - run: for archive in build-*/*.tar; do tar --extract --file "$archive"; done
      - run: deploy/package/collect files builds/files/*
      # A trial, so that nothing is published if the image can't be built.
      - run: sudo deploy/package/push-image "dir:$RUNNER_TEMP/image" builds/image/*
      - uses: actions/upload-artifact@v7
        with:
          name: files
          path: files

  # Each destination has a job of its own. That job has only its own credentials, and can be repeated alone.
  github:
    if: github.event_name == 'push'
    needs: collect
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: files
          path: files
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "CHANGELOG.md lists the changes." files/*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  image:
    if: github.event_name == 'push'
    needs: collect
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 15
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: build-*
      - run: for archive in build-*/*.tar; do tar --extract --file "$archive"; done
      - run: |
          : "${IMAGE:?set this variable to the name of the image, with its registry and without a tag}"
          sudo buildah login --username "$IMAGE_USER" --password-stdin "${IMAGE%%/*}" <<<"$IMAGE_TOKEN"
        env:
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
      - run: sudo deploy/package/push-image "docker://$IMAGE:${GITHUB_REF_NAME#v}" builds/image/*

  pypi:
    if: github.event_name == 'push'
    needs: collect
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        # PyPI lets a workflow create only one new project from each environment, so each project has its own.
        include:
          - wheels: likewise
            environment: release
          - wheels: likewise_server
            environment: release-server
    environment: ${{ matrix.environment }}
    timeout-minutes: 15
    permissions:
      # PyPI trusts this workflow, so it needs no secret.
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: files
          path: files
      - run: mkdir dist && mv files/${{ matrix.wheels }}-*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          # So that a repeated job uploads the remaining wheels.
          skip-existing: true

  npm:
    if: github.event_name == 'push'
    needs: collect
    runs-on: ubuntu-24.04
    environment: release
    timeout-minutes: 15
    permissions:
      # npm trusts this workflow, so it needs no secret.
      id-token: write
    steps:
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: actions/download-artifact@v8
        with:
          name: files
          path: files
      # The binaries come first, because npm silently skips an optional dependency that does not exist yet.
      - run: |
          version=${GITHUB_REF_NAME#v}
          for package in likewise-server-linux-x64 likewise-server-linux-arm64 likewise-server likewise; do
            # So that a repeated job publishes the remaining packages.
            if [ "$(npm view "$package@$version" version 2>/dev/null)" = "$version" ]; then continue; fi
            npm publish "./files/$package-$version.tgz"
          done
