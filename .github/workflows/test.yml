name: Test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  unit:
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
          cache: maven
      - run: ./maven --batch-mode --no-transfer-progress -Pcoverage verify
      - uses: actions/upload-artifact@v4
        with:
          name: coverage
          path: "*/target/site/jacoco"

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ./dev image

  test:
    # This job does not run in a container, because the lab creates network namespaces and starts Docker engines.
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - run: sudo --preserve-env=JAVA_HOME,CI ./dev test
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: test-reports
          path: |
            */target/surefire-reports
            lab/target/lab-dumps
            target/test-logs

  docs:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: sudo ./dev docs

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: ./dev lint
      - uses: docker://rhysd/actionlint:1.7.7
