import { join } from 'node:path'
import { build } from 'esbuild'
import { expect, test } from 'vitest'

/** The source files that importing an entry loads at once, that is, without dynamic imports. */
async function listLoaded(entry) {
  const { metafile } = await build({
    absWorkingDir: join(import.meta.dirname, '..', '..'),
    entryPoints: [`./${entry}`],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    format: 'esm',
    conditions: ['@celeriac/source'],
    plugins: [
      {
        name: 'static-own-imports',
        setup: (context) =>
          context.onResolve({ filter: /./ }, ({ path, kind }) =>
            kind !== 'dynamic-import' && /^(\.|@celeriac\/)/.test(path)
              ? undefined
              : { path, external: true },
          ),
      },
    ],
  })
  const libraries = Object.values(metafile.inputs).flatMap(({ imports }) => imports)
  const loaded = libraries.filter(({ external, kind }) => external && kind !== 'dynamic-import')
  return [...Object.keys(metafile.inputs), ...loaded.map(({ path }) => path)]
}

test.each([
  {
    entry: 'packages/tasks/src/index.ts',
    loads: 'packages/serving/src/worker/predict-worker.ts',
    avoids:
      /^(packages\/(store|python-pool|dag\/src\/(?!names)|contracts\/src\/http|\w+\/src\/(dc|scoring|gateway|testing))|apps\/|(ioredis|pg|drizzle-orm|@electric-sql|@aws-sdk)\b)|embedded-worker\.ts/,
  },
  {
    entry: 'packages/store/src/queue.ts',
    loads: 'pg',
    avoids: /pglite|^packages\/store\/src\/operations\/(?!task-results)/,
  },
  {
    entry: 'apps/scheduler/src/index.ts',
    loads: 'packages/queue/src/index.ts',
    avoids: /^packages\/(tasks|executors|python-pool|serving\/src\/(scoring|model-server|worker))\//,
  },
  {
    entry: 'apps/worker/src/index.ts',
    loads: 'packages/serving/src/scoring/index.ts',
    avoids: /^packages\/(engine|fleet|task-history|workflows|serving\/src\/(gateway|protocols))\//,
  },
])('importing $entry loads no code that it has no use for', async ({ entry, loads, avoids }) => {
  const loaded = await listLoaded(entry)
  expect(loaded).toContain(loads)
  expect(loaded.filter((file) => file.startsWith('@opentelemetry/'))).toEqual([])
  expect(loaded.filter((file) => avoids.test(file))).toEqual([])
})
