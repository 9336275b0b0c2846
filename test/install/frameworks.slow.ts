import { createTestDatabase } from '@celeriac/testkit'
import { existsSync } from 'node:fs'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ensureOtherNodes } from '../../scripts/test/other-node.mjs'
import { packCheckout } from './pack-checkout.ts'
import { Projects } from './project.ts'
import { checkWatching, redisEnvironment } from './tasks-package.ts'

const tools =
  `next@15 react@19 react-dom@19 @nestjs/core@11 @nestjs/common@11 @nestjs/testing@11 reflect-metadata rxjs
  jest@29 ts-jest@29 @types/jest@29 @types/node@22 typescript@5 tsx kysely@0.28 knex@3 postgres`.split(/\s+/)

const next = {
  'web/app/api/add/route.js': `
    import { Celeriac } from 'celeriac'

    export const dynamic = 'force-dynamic'
    const app = new Celeriac({ broker: process.env.BROKER })
    export const GET = async () => Response.json((await app.sendTask('add', [1, 2])).id)`,
  'web/request.cjs': `
    const app = require('next')({ dir: __dirname })
    app.prepare().then(() => {
      const server = require('node:http').createServer(app.getRequestHandler()).listen(0, '127.0.0.1', async () => {
        console.log(await (await fetch('http://127.0.0.1:' + server.address().port + '/api/add')).text())
        process.exit()
      })
    })`,
}

const nest = {
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      module: 'commonjs',
      target: 'es2022',
      strict: true,
      esModuleInterop: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      types: ['node', 'jest'],
      outDir: 'out',
    },
    include: ['src'],
  }),
  'src/sums.ts': `
    import { Injectable, Module } from '@nestjs/common'
    import { Celeriac } from 'celeriac'
    import { z } from 'zod'

    export const app = new Celeriac({ broker: process.env.BROKER!, backend: process.env.BACKEND! })
    export const add = app.task('add', z.object({ x: z.number(), y: z.number() }), ({ x, y }) => ({ sum: x + y }))
    @Injectable()
    export class Sums {
      async add(x: number, y: number): Promise<number> {
        return (await (await add.delay({ x, y })).get({ timeout: 60 })).sum
      }
    }
    @Module({ providers: [Sums] })
    export class SumsModule {}`,
  'src/main.ts': `
    import { NestFactory } from '@nestjs/core'
    import { app, Sums, SumsModule } from './sums'

    void NestFactory.createApplicationContext(SumsModule, { logger: false }).then(async (context) => {
      await app.worker({ isolation: 'process', module: require.resolve('./sums'), concurrency: 1 })
      console.log(await context.get(Sums).add(2, 3))
      await app.stop()
    })`,
  'src/kit.spec.ts': `
    import { createTestQueue } from 'celeriac/testing'
    import { add, app } from './sums'

    test('the kit runs a task', async () => {
      const queue = await createTestQueue(app)
      expect((await queue.run(add, { x: 2, y: 3 })).result).toEqual({ sum: 5 })
    })`,
  'src/redis.spec.ts': `
    import { Test } from '@nestjs/testing'
    import { app, Sums, SumsModule } from './sums'

    test('a service calls a task through Redis', async () => {
      const module = await Test.createTestingModule({ imports: [SumsModule] }).compile()
      await app.worker()
      expect(await module.get(Sums).add(2, 3).finally(() => app.stop())).toBe(5)
    }, 60_000)`,
}

const outbox = `
  import { Celeriac } from 'celeriac'
  import knex from 'knex'
  import { Kysely, PostgresDialect } from 'kysely'
  import pg from 'pg'
  import postgres from 'postgres'
  import { z } from 'zod'

  const { BROKER, BACKEND, DATABASE: url } = process.env
  const app = new Celeriac({ broker: BROKER, backend: BACKEND, outbox: url })
  const ran = []
  const note = app.task('note', z.tuple([z.string()]), ([text]) => void ran.push(text))
  await app.worker({ concurrency: 1 })
  const kysely = new Kysely({ dialect: new PostgresDialect({ pool: new pg.Pool({ connectionString: url }) }) })
  const [builder, sql] = [knex({ client: 'pg', connection: url }), postgres(url)]
  for (const [name, pool, inTransaction] of [
    ['kysely', kysely, (work) => kysely.transaction().execute(work)],
    ['knex', builder, (work) => builder.transaction(work)],
    ['postgres', sql, (work) => sql.begin(work)],
  ]) {
    const call = (text, tx) => note.applyAsync({ args: [text], tx })
    await inTransaction((tx) => call('rolled back', tx).then(() => Promise.reject(new Error()))).catch(() => {})
    await call('pool', pool).catch(({ message }) => ran.push(message.includes('not a pool') ? 'refused' : message))
    await (await inTransaction((tx) => call(name, tx))).get({ timeout: 60 })
  }
  console.log(ran.join())
  await Promise.all([app.stop(), kysely.destroy(), builder.destroy(), sql.end()])`

let projects: Projects
let tarballs: Awaited<ReturnType<typeof packCheckout>>
let project: string

const node = (args: string, env: Readonly<Record<string, string>> = {}) =>
  projects.run(project, process.execPath, args.split(' '), env)

beforeAll(async () => {
  projects = await Projects.create()
  tarballs = await packCheckout(projects)
  project = await projects.install('frameworks', ['--ignore-scripts', ...tools])
  await projects.run(project, 'npm', ['pkg', 'delete', 'type'])
  for (const [name, text] of Object.entries({ ...next, ...nest, 'outbox.mjs': outbox })) {
    await mkdir(dirname(join(project, name)), { recursive: true })
    await writeFile(join(project, name), text)
  }
}, 900_000)

afterAll(() => projects.remove())

// The small package comes first, so that it cannot find the dependencies of the full one.
describe.each(['tasks', 'full'] as const)('the %s package', (kind) => {
  beforeAll(async () => {
    // Both packages have the same name and version, which is all that Next.js compares with its cache.
    for (const folder of ['node_modules/celeriac', 'web/.next'])
      await rm(join(project, folder), { recursive: true, force: true })
    await projects.run(project, 'npm', ['install', '--ignore-scripts', tarballs[kind]])
    expect(existsSync(join(project, 'node_modules/celeriac/packages/operators'))).toBe(kind === 'full')
  }, 900_000)

  test('is built into a route of Next.js without configuration or warnings', async () => {
    const env = { ...(await redisEnvironment()), NEXT_TELEMETRY_DISABLED: '1' }
    const { stdout, stderr } = await node('node_modules/.bin/next build web', env)
    expect(stdout + stderr).not.toContain('Compiled with warnings')
    expect((await node('web/request.cjs', env)).stdout).toMatch(/^"[\da-f-]{36}"$/m)
  }, 900_000)

  test('works in NestJS with CommonJS, and in its Jest tests', async () => {
    const env = await redisEnvironment()
    await node('node_modules/.bin/tsc')
    expect((await node('out/main.js', env)).stdout).toBe('5\n')
    const { stderr } = await node('node_modules/.bin/jest --preset ts-jest --runInBand src/', env)
    expect(stderr).toContain('2 passed, 2 total')
  }, 900_000)

  test('sends calls with the transactions of Kysely, Knex and postgres.js', async () => {
    const database = await createTestDatabase()
    onTestFinished(() => database.drop())
    const { stdout } = await node('outbox.mjs', { ...(await redisEnvironment()), DATABASE: database.url })
    expect(stdout).toBe('refused,kysely,refused,knex,refused,postgres\n')
  }, 300_000)

  test('reloads the TypeScript tasks of a CommonJS project on several versions of Node.js', async () => {
    const env = { ...(await redisEnvironment()), NODE_OPTIONS: '--import tsx' }
    const programs = [process.execPath, ...ensureOtherNodes({ tier: 'full' }).map((other) => other.program)]
    // The packages share the code that reloads, so they take turns.
    for (const program of programs.filter((_, index) => index % 2 === (kind === 'full' ? 0 : 1)))
      await checkWatching(projects, project, env, program)
  }, 900_000)
})
