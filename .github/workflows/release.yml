# Publishes the packages of a version tag, with npm provenance. CONTRIBUTING.md says what the repository needs for that.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+', 'v[0-9]+.[0-9]+.[0-9]+-*']

permissions: {}

# Two releases at once could move a dist-tag back.
concurrency:
  group: release

jobs:
  # Tests run in a job of their own, which can neither read the token nor sign.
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
      id-token: write # signs the provenance statements
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      - run: npx -y pnpm@12.21.0 install --frozen-lockfile

      - name: Let npm read its token from the environment
        run: |
          registry=$(npm config get registry)
          echo "${registry#*:}:_authToken=\${NPM_TOKEN}" >> ~/.npmrc
      - run: npx -y pnpm@12.21.0 release --provenance
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
