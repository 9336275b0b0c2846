name: Set up the tests
description: Installs the toolchains on an Ubuntu runner. The tests install the rest, which is why they run as root.
runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 22
    - uses: actions/setup-python@v7
      with:
        python-version: '3.11'
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - name: Allow the user namespaces that confine operators
      shell: bash
      run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
    - name: Let root use the checkout, and other accounts reach it
      shell: bash
      run: |
        sudo git config --system --add safe.directory '*'
        chmod o+x "$HOME"
