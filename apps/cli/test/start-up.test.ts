import { build } from 'esbuild'
import { join } from 'node:path'
import { expect, test } from 'vitest'

test('commands that only call a server load neither the document parser nor the services', async () => {
  const { metafile } = await build({
    absWorkingDir: join(import.meta.dirname, '../../..'),
    entryPoints: ['apps/cli/src/main.ts'],
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@celeriac/source'],
    write: false,
    metafile: true,
    plugins: [
      {
        name: 'skip-dynamic-imports',
        setup: (plugin) =>
          plugin.onResolve({ filter: /./ }, ({ kind }) =>
            kind === 'dynamic-import' ? { external: true } : null,
          ),
      },
    ],
  })
  const loaded = Object.keys(metafile.inputs)
  const workspaces = new Set(loaded.flatMap((path) => /^(?:apps|packages)\/([^/]+)/.exec(path)?.[1] ?? []))
  expect([...workspaces].toSorted()).toEqual(['cli', 'client', 'contracts', 'core', 'dag', 'runtime'])
  expect(loaded.filter((path) => /node_modules\/(ajv|js-yaml|log-update|pino)\//.test(path))).toEqual([])
})
