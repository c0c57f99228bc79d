# Publishes the packages of a version tag, as their trusted publisher. Each package's settings on npm name this file and
# its environment, so don't rename either. CONTRIBUTING.md has the setup.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']

permissions: {}

# Two releases at once could move a dist-tag back.
concurrency:
  group: release

jobs:
  # Tests run in a job of their own, which can neither publish nor sign.
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: scripts/native --check
      - run: npx -y pnpm@12.21.0 test

  publish:
    needs: check
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: read
      id-token: write # authenticates to npm, and signs the provenance statements
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npx -y pnpm@12.21.0 install --frozen-lockfile
      - run: npx -y pnpm@12.21.0 release --trusted-publishing --provenance
