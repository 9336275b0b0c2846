name: Nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list-shards:
    runs-on: ubuntu-24.04
    outputs:
      shards: ${{ steps.list.outputs.shards }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        run: |
          node --input-type=module >> "$GITHUB_OUTPUT" <<'END'
          import { shards } from './scripts/test/selection.mjs'
          console.log(`shards=${JSON.stringify(Object.keys(shards))}`)
          END

  shard:
    needs: list-shards
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: ${{ fromJSON(needs.list-shards.outputs.shards) }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The upgrade tests check out earlier releases.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: sudo env "PATH=$PATH" CI=true npm run test:full -- --shard "$SHARD"
        env:
          SHARD: ${{ matrix.shard }}

  two-commands:
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, ubuntu-24.04]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 24
      - uses: actions/setup-python@v7
        with:
          python-version: '3.14'
      - if: runner.os == 'macOS'
        run: brew install libomp
      - run: npm run demo
      - run: npm test
