# Checks every change, and deploys main to staging and then to production. In the settings of the repository, add:
# - the variables CELERIAC_REPOSITORY (the https URL of Celeriac's git repository) and CELERIAC_COMMIT (what your servers run);
# - the environments staging and production, each with the variable CELERIAC_SERVER and the secret CELERIAC_API_TOKEN.
name: celeriac
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency: celeriac-${{ github.ref }}
env:
  SOURCE_URL: ${{ vars.CELERIAC_REPOSITORY }}
  SOURCE_COMMIT: ${{ vars.CELERIAC_COMMIT }}
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/celeriac
      - run: celeriac validate . --strict
      - run: python -m pytest
  staging:
    if: github.event_name == 'push'
    needs: check
    runs-on: ubuntu-latest
    environment: staging
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/celeriac
      - run: celeriac apply . --target staging --prune --strict
        env:
          CELERIAC_SERVER: ${{ vars.CELERIAC_SERVER }}
          CELERIAC_API_TOKEN: ${{ secrets.CELERIAC_API_TOKEN }}
  production:
    if: github.event_name == 'push'
    needs: staging
    runs-on: ubuntu-latest
    environment: production
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/celeriac
      - run: celeriac apply . --target production --prune --strict
        env:
          CELERIAC_SERVER: ${{ vars.CELERIAC_SERVER }}
          CELERIAC_API_TOKEN: ${{ secrets.CELERIAC_API_TOKEN }}
