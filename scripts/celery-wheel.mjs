// Builds the wheel `celeriac-celery`: the plugins for Python Celery applications, which need no library but Celery.
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { root } from './install.mjs'
import { readProjectTable, zipWheel } from './wheel.mjs'

const source = join(root, 'packages/operators/src/celeriac')
const plugins = ['errbacks', 'history', 'signing']
const folder = '_celeriac_celery'

const entry = `"""Celeriac's plugins for Celery: ${plugins.join(', ')}.

This wheel shares no file with the full one, so either can be uninstalled. Python prefers the full package to this module.
"""

import os

__path__ = [os.path.join(os.path.dirname(__file__), "${folder}")]
`

/**
 * @param {{ version: string, license: string }} manifest
 * @param {string} destination
 */
export function writeCeleryWheel({ version, license }, destination) {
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
  const project = readProjectTable('project')
  const METADATA = [
    'Metadata-Version: 2.1',
    'Name: celeriac-celery',
    `Version: ${version}`,
    "Summary: Celeriac's plugins for Celery: task history, error callbacks and signing",
    `License: ${license}`,
    `Requires-Python: ${project['requires-python']}`,
    `Requires-Dist: ${project.dependencies.find((each) => each.startsWith('celery'))}`,
  ]
  return zipWheel(`celeriac_celery-${version}`, files, { METADATA }, destination)
}
