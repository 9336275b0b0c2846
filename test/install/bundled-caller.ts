import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createTestDatabase, useTestRabbit, useTestRedis } from '@celeriac/testkit'
import { build } from 'esbuild'
import { expect, onTestFinished } from 'vitest'
import type { Projects } from './project.ts'

const caller = `
import { Celeriac } from 'celeriac'
import * as z from 'zod'

async function main([broker, backend, prefix]) {
  const app = new Celeriac({ broker, backend, prefix, delayQueueType: 'classic' })
  const add = app.task('add', z.tuple([z.number(), z.number()]), ([x, y]) => x + y)
  const result = await add.delay(2, 3)
  await app.worker()
  console.log(await result.get({ timeout: 120 }))
  await add.delay('2', 3).catch((error) => console.log(error.message))
  await app.worker({ isolation: 'process', module: 'caller.js' }).catch((error) => console.log(error.message))
  await app.stop()
}
void main(process.argv.slice(2))
`

const unwanted =
  /@electric-sql|@aws-sdk|@opentelemetry\/(?!api)|celeriac\/(apps|packages\/(python-pool|engine|fleet|task-history|workflows|executors|serving))\//

/** Bundles a program that calls and runs a task, and starts it in a folder from which no package can be found. */
export async function checkBundledCaller(projects: Projects, project: string): Promise<void> {
  const [rabbit, redis, database] = [await useTestRabbit(), await useTestRedis(), await createTestDatabase()]
  onTestFinished(async () => void (await Promise.all([rabbit.close(), redis.close(), database.drop()])))
  const elsewhere = join(projects.directory, 'bundles')
  await mkdir(elsewhere)
  await writeFile(join(project, 'caller.js'), caller)
  const redisUrl = `${redis.url}?global_keyprefix=${redis.keyPrefix}`
  for (const format of ['esm', 'cjs'] as const) {
    const outfile = join(elsewhere, format === 'esm' ? 'caller.mjs' : 'caller.cjs')
    const { metafile, warnings } = await build({
      absWorkingDir: project,
      entryPoints: ['caller.js'],
      outfile,
      metafile: true,
      bundle: true,
      platform: 'node',
      format,
    })
    const [{ inputs, bytes }] = Object.values(metafile.outputs)
    expect(warnings).toEqual([])
    expect(
      Object.keys(inputs).filter((file) => inputs[file].bytesInOutput > 0 && unwanted.test(file)),
    ).toEqual([])
    expect(bytes).toBeLessThan(3_300_000)
    for (const servers of [
      [rabbit.url, database.url],
      [redisUrl, redisUrl],
    ]) {
      const args = [outfile, ...servers, rabbit.topology.prefix]
      const { stdout } = await projects.run(elsewhere, process.execPath, args)
      expect(stdout.trim().split('\n')).toEqual([
        '5',
        expect.stringContaining('expected number, received string'),
        expect.stringContaining('mark celeriac as external'),
      ])
    }
  }
}
