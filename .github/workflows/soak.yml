name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        # The swarm suite runs the full matrix, including the tests for data safety, public stacks and an isolated
        # worker.
        part: [fuzz, simulation, faults, keepalived, attack, chaos, week, swarm, release]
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
      - run: sudo --preserve-env=JAVA_HOME ./dev soak ${{ matrix.part }}
      - uses: actions/upload-artifact@v4
        if: failure() || cancelled()
        with:
          name: soak-${{ matrix.part }}
          path: |
            target/soak
            lab/target/lab-dumps

  outdated:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          check-latest: true
      - run: ./dev outdated | tee -a "$GITHUB_STEP_SUMMARY"
        shell: bash
