# All URLs are derived from the repository in which this workflow runs. See docs/contributing/release.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+", "v[0-9]+.[0-9]+.[0-9]+-rc.[0-9]+"]

permissions:
  contents: read

concurrency: release

env:
  REGISTRY: ghcr.io

defaults:
  run:
    shell: bash

jobs:
  test:
    uses: ./.github/workflows/test.yml

  # These suites contain all tests that are tagged "soak", which the test workflow leaves out.
  safety:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      matrix:
        suite: [faults, swarm, week, release]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Install Debian's archive keys
        run: sudo apt-get update && sudo apt-get install -y debian-archive-keyring
      - run: sudo --preserve-env=JAVA_HOME ./dev soak ${{ matrix.suite }} --engine trixie
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: safety-${{ matrix.suite }}
          path: |
            target/soak
            lab/target/lab-dumps

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      pages: read
    outputs:
      site: ${{ steps.pages.outputs.base_url }}
    # The build unpacks Debian packages, which requires Debian's archive keys and the privilege to mount.
    container:
      image: debian:bookworm
      options: --privileged
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git gnupg xz-utils
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Use Temurin, because it also runs with the C library of older distributions.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          # Use the latest release, because the packages bundle this runtime, and no distribution updates it.
          check-latest: true
      - uses: actions/configure-pages@v5
        id: pages
      - name: Build
        env:
          LANG: C.UTF-8
          SITE: ${{ steps.pages.outputs.base_url }}
        run: deploy/release/assemble "${GITHUB_REF_NAME#v}" "$SITE" "$REGISTRY/${GITHUB_REPOSITORY,,}"
      - uses: actions/upload-artifact@v4
        with:
          name: unsigned
          compression-level: 0
          path: |
            target/site
            target/notes.md

  image:
    needs: [test, safety]
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: docker/setup-buildx-action@v3
      - name: Build and push the image for this architecture
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          version=${GITHUB_REF_NAME#v}
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          docker buildx build --push --sbom=true --tag "$REGISTRY/${GITHUB_REPOSITORY,,}:$version-${{ matrix.arch }}" \
            --build-arg "VERSION=$version" --build-arg "REVISION=$GITHUB_SHA" --build-arg "SOURCE=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .

  # Only this job has access to the signing key. It runs no build, so no plugin or library can read the key.
  sign:
    needs: [test, safety, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: signing
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends apt-utils createrepo-c rpm
      - uses: actions/download-artifact@v5
        with:
          name: unsigned
          path: target
      - name: Sign
        env:
          SITE: ${{ needs.build.outputs.site }}
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: deploy/release/finish "${GITHUB_REF_NAME#v}" "$SITE"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          compression-level: 0
          path: |
            target/site
            target/assets
            target/notes.md

  publish:
    needs: [image, sign]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
      packages: write
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.site.outputs.page_url }}
    env:
      GH_TOKEN: ${{ github.token }}
      GH_REPO: ${{ github.repository }}
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: Create the multi-architecture image
        run: |
          version=${GITHUB_REF_NAME#v} image=$REGISTRY/${GITHUB_REPOSITORY,,}
          docker login "$REGISTRY" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          tags=(--tag "$image:$version")
          [[ $version == *-rc.* ]] || tags+=(--tag "$image:latest")
          docker buildx imagetools create "${tags[@]}" "$image:$version"-{amd64,arm64}
      - uses: actions/upload-pages-artifact@v4
        with:
          name: site-${{ github.run_attempt }}
          path: site
      - uses: actions/deploy-pages@v4
        id: site
        with:
          artifact_name: site-${{ github.run_attempt }}
      - name: Create the GitHub release
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --prerelease=${{ contains(github.ref_name, '-rc.') }} --title "Holdfast ${GITHUB_REF_NAME#v}" --notes-file notes.md assets/*
