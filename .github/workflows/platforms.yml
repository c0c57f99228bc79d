# The README's commands and the smoke test on real machines. test/platforms only emulates Windows and arm64, and has no macOS.
name: Platforms

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, ubuntu-24.04-arm, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24

      # Millrace's own commands run in the default shell, which is PowerShell on Windows.
      - run: npx -y pnpm@12.21.0 example readme
      - run: npx -y pnpm@12.21.0 demo
      - run: npx -y pnpm@12.21.0 tarballs

      - name: Install the tarball into a new project
        shell: bash
        run: |
          cp -R test/platforms/programs "$RUNNER_TEMP/smoke"
          cp .pack/millrace-[0-9]*.tgz "$RUNNER_TEMP/smoke/millrace.tgz"
          cd "$RUNNER_TEMP/smoke"
          echo '{ "type": "module", "private": true }' > package.json
          npm install ./millrace.tgz
      - run: node smoke.ts
        working-directory: ${{ runner.temp }}/smoke

      - run: npx -y pnpm@12.21.0 test
        if: ${{ !cancelled() }}
