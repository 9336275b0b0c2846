import { build } from 'esbuild'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import stringWidth from 'string-width'
import { expect, test } from 'vitest'
import { widthOf } from '../../src/output/text-width.ts'

test('commands that only call a server load neither the document parser nor the services', async () => {
  const table = readFileSync(join(import.meta.dirname, '../../src/client-commands.ts'), 'utf8')
  const groups = [...table.matchAll(/import\('\.\/(.+)'\)/g)].map(([, file]) => `apps/cli/src/${file}`)
  expect(groups).toContain('apps/cli/src/commands/runs/runs.ts')
  const { metafile } = await build({
    absWorkingDir: join(import.meta.dirname, '../../../..'),
    entryPoints: ['apps/cli/src/main.ts', ...new Set(groups)],
    outdir: 'unwritten',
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
  expect(loaded).not.toContain('apps/cli/src/json-schemas.ts')
})

test('the fast path for widths agrees with the library', () => {
  for (const text of ['', 'plain text', '·▸↻…✓✗○–', '✓ 数据', '\u001b[2mdim\u001b[22m', 'a\tb'])
    expect(widthOf(text)).toBe(stringWidth(text))
})
