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
        # swarm has the whole matrix, with the trials of data, of public stacks and of a cut-off worker.
        part: [fuzz, simulation, faults, keepalived, attack, chaos, week, swarm]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - name: Let the lab use Debian's packages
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
