// Builds the wheel `celeriac-celery`: the command with `worker -A`, the plugins for Celery, and the SDK's client. It needs only Celery and urllib3.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './install.mjs'
import { listFiles, readPlatform, readProjectTable, zipWheel } from './wheel.mjs'

const source = 'packages/operators/src/celeriac'
const platform = '_celeriac_celery_platform'

const entry = `"""Loads the package from the command's own copy, which the tasks of its worker import too.

This wheel shares only the command with the full one. Python prefers the full package to this module.
"""

import os
import sys
from importlib.util import module_from_spec, spec_from_file_location

path = os.path.join(os.path.dirname(__file__), *"${platform}/${source}/__init__.py".split("/"))
spec = spec_from_file_location(__name__, path)
sys.modules[__name__] = module_from_spec(spec)
spec.loader.exec_module(sys.modules[__name__])
`

const command = `"""Both wheels write the command. Whichever was installed last, it starts the full one if that is there."""

from importlib import import_module
from importlib.util import find_spec


def main() -> None:
    package = "celeriac_platform" if find_spec("celeriac_platform") else __name__
    import_module(f"{package}.__main__").main()
`

/**
 * @param {{ version: string, license: string }} manifest
 * @param {string} destination
 * @param {string} [directory] the files of the full npm package; without them, the wheel has only the Python package
 */
export function writeCeleryWheel({ version, license }, destination, directory) {
  const files = new Map([['celeriac.py', Buffer.from(entry)]])
  if (directory === undefined)
    for (const name of listFiles(join(root, source)))
      files.set(`${platform}/${source}/${name}`, readFileSync(join(root, source, name)))
  else for (const [path, bytes] of readPlatform(directory, platform)) files.set(path, bytes)
  files.set(`${platform}/__init__.py`, Buffer.from(command))
  files.delete(`${platform}/install.py`)
  const project = readProjectTable('project')
  const METADATA = [
    'Metadata-Version: 2.1',
    'Name: celeriac-celery',
    `Version: ${version}`,
    "Summary: Celeriac's worker, plugins and client for Celery applications",
    `License: ${license}`,
    `Requires-Python: ${project['requires-python']}`,
    `Requires-Dist: ${project.dependencies.find((each) => each.startsWith('celery'))}`,
    // Applications pin it, so the bound is as low as the client allows.
    'Requires-Dist: urllib3>=1.26',
  ]
  const scripts = ['[console_scripts]', `celeriac = ${platform}:main`]
  return zipWheel(`celeriac_celery-${version}`, files, { METADATA, 'entry_points.txt': scripts }, destination)
}
