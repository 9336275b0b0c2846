import { CORE_SCHEMA, load, mergeTag } from 'js-yaml'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { root } from '../support/processes.ts'

const { services } = load(readFileSync(join(root, 'deploy', 'compose.yaml'), 'utf8'), {
  schema: CORE_SCHEMA.withTags(mergeTag),
})

test('one service builds each image, and the migration uses that of the scheduler without pulling it', () => {
  const built = Object.values(services).flatMap(({ build, image }) => (build ? [image] : []))
  expect(built).toEqual(['celeriac-scheduler', 'celeriac-worker'])
  expect(services.migrate).toMatchObject({ image: services.scheduler.image, pull_policy: 'never' })
})

test('PostgreSQL is healthy only once it answers over TCP', () => {
  expect(services.postgres.healthcheck.test).toContain('--host=127.0.0.1')
})

test("RabbitMQ's health check runs as the owner of its cookie", () => {
  expect(services.rabbitmq.healthcheck.test.slice(0, 3)).toEqual(['CMD', 'gosu', 'rabbitmq'])
})

test('schedulers and workers share the optional settings of the object store', () => {
  for (const { env_file, environment } of [services.scheduler, services.worker]) {
    expect(env_file).toEqual([expect.stringContaining('STORAGE_ENV_FILE:-/dev/null')])
    expect(environment.CELERIAC_ARTIFACT_URL).toMatch(/^\$\{ARTIFACT_URL:-file:/)
  }
})

test('the Compose file and the tutorial name the release of RabbitMQ that the tests install', () => {
  const read = (path) => readFileSync(join(root, path), 'utf8')
  const [, tested] = /rabbitmq-server=(\d+\.\d+)/.exec(read('scripts/conda-packages.mjs'))
  expect(services.rabbitmq.image).toBe(`rabbitmq:${tested}-management`)
  expect(read('docs/getting-started/tasks.md').match(/rabbitmq:[\d.]+/g)).toEqual([`rabbitmq:${tested}`])
})
