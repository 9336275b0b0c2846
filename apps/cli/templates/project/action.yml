name: Install Celeriac
description: Installs the command and the Python SDK from git, because Celeriac is on no public registry.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with: { node-version: 22 }
    - uses: actions/setup-python@v7
      with: { python-version: '3.12' }
    - shell: bash
      run: |
        : "${SOURCE_URL:?set the variable CELERIAC_REPOSITORY}" "${SOURCE_COMMIT:?set the variable CELERIAC_COMMIT}"
        python -m pip install pytest "git+$SOURCE_URL@$SOURCE_COMMIT#subdirectory=packages/operators"
        mkdir "$RUNNER_TEMP/tools" && cd "$RUNNER_TEMP/tools" && npm init -y
        npm install "git+$SOURCE_URL#$SOURCE_COMMIT"
        echo "$PWD/node_modules/.bin" >> "$GITHUB_PATH"
        echo "CELERIAC_PYTHON=$(command -v python)" >> "$GITHUB_ENV"
