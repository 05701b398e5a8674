# Every address comes from the repository that this runs in. See docs/contributing/release.md.
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

concurrency: release

defaults:
  run:
    shell: bash

jobs:
  test:
    uses: ./.github/workflows/test.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      pages: read
    # A release unpacks Debian's packages, which takes Debian's keys and the right to mount.
    container:
      image: debian:bookworm
      options: --privileged
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git gnupg xz-utils
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      # Temurin also runs with the C library of older distributions.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/configure-pages@v5
        id: pages
      - name: Build and sign
        env:
          LANG: C.UTF-8
          SITE: ${{ steps.pages.outputs.base_url }}
          RELEASE_KEY: ${{ secrets.RELEASE_KEY }}
        run: deploy/release/assemble "${GITHUB_REF_NAME#v}" "$SITE" "ghcr.io/${GITHUB_REPOSITORY,,}"
      - uses: actions/upload-artifact@v4
        with:
          name: release
          compression-level: 0
          path: |
            target/site
            target/assets
            target/notes.md

  publish:
    needs: [test, build]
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
      - name: Push the image for both processors
        run: |
          version=${GITHUB_REF_NAME#v} image=ghcr.io/${GITHUB_REPOSITORY,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            docker load --input "assets/holdfast-$version-$arch.oci.tar"
            docker tag "holdfast:$version" "$image:$version-$arch"
            docker push "$image:$version-$arch"
          done
          docker buildx imagetools create --tag "$image:$version" --tag "$image:latest" "$image:$version"-{amd64,arm64}
      - uses: actions/upload-pages-artifact@v4
        with:
          name: site-${{ github.run_attempt }}
          path: site
      - uses: actions/deploy-pages@v4
        id: site
        with:
          artifact_name: site-${{ github.run_attempt }}
      - name: Announce it, now that everything is there
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --title "Holdfast ${GITHUB_REF_NAME#v}" --notes-file notes.md assets/*
