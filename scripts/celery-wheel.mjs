// Builds the wheel `celeriac-celery`: the plugins for Python Celery applications, and the command with `worker -A`. It needs no library but Celery.
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { root } from './install.mjs'
import { readPlatform, readProjectTable, zipWheel } from './wheel.mjs'

const source = join(root, 'packages/operators/src/celeriac')
const plugins = ['errbacks', 'history', 'signing']
const folder = '_celeriac_celery'
const platform = '_celeriac_celery_platform'

const entry = `"""Celeriac's plugins for Celery: ${plugins.join(', ')}.

This wheel shares only the command with the full one. Python prefers the full package to this module.
"""

import os

__path__ = [os.path.join(os.path.dirname(__file__), "${folder}")]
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
 * @param {string} [directory] the files of the full npm package; without them, the wheel has only the plugins
 */
export function writeCeleryWheel({ version, license }, destination, directory) {
  const files = new Map([['celeriac.py', Buffer.from(entry)]])
  /** Adds a module, its package, and all that it imports. @param {string} module */
  const add = (module) => {
    const path = [`${module}.py`, `${module}/__init__.py`].find((each) => existsSync(join(source, each)))
    if (path === undefined) throw new Error(`the plugins import ${module}, which does not exist`)
    if (module === '.' || files.has(`${folder}/${path}`)) return
    const bytes = readFileSync(join(source, path))
    files.set(`${folder}/${path}`, bytes)
    add(posix.dirname(module))
    for (const [, dots, name] of bytes.toString().matchAll(/^ *from \.(\.*)([\w.]*) import/gm))
      add(posix.join(posix.dirname(path), ...Array(dots.length).fill('..'), ...name.split('.')))
  }
  for (const plugin of plugins) add(plugin)
  if (directory !== undefined)
    for (const [path, bytes] of readPlatform(directory, platform)) files.set(path, bytes)
  files.set(`${platform}/__init__.py`, Buffer.from(command))
  files.delete(`${platform}/install.py`)
  const project = readProjectTable('project')
  const METADATA = [
    'Metadata-Version: 2.1',
    'Name: celeriac-celery',
    `Version: ${version}`,
    "Summary: Celeriac's worker and plugins for Celery: task history, error callbacks and signing",
    `License: ${license}`,
    `Requires-Python: ${project['requires-python']}`,
    `Requires-Dist: ${project.dependencies.find((each) => each.startsWith('celery'))}`,
  ]
  const scripts = ['[console_scripts]', `celeriac = ${platform}:main`]
  return zipWheel(`celeriac_celery-${version}`, files, { METADATA, 'entry_points.txt': scripts }, destination)
}
