/** Checks what the security guide says about defaults, variables and the Compose file. */
import dockerignore from '@balena/dockerignore'
import { loadConfig, secretVariables } from '@celeriac/runtime'
import { load, YAML11_SCHEMA } from 'js-yaml'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { schedulerConfigSchema } from '../../apps/scheduler/src/config.ts'
import { inheritedEnvironment, workerConfigSchema } from '../../apps/worker/src/config.ts'
import { root } from '../support/processes.ts'

const read = (path) => readFileSync(join(root, path), 'utf8')
const { services, networks } = load(read('deploy/compose.yaml'), { schema: YAML11_SCHEMA })

test.each([
  ['scheduler', 8780, schedulerConfigSchema],
  ['worker', 8781, workerConfigSchema],
])('by default a %s listens on loopback at %i, and sends a heartbeat every second', (_, httpPort, schema) => {
  const env = { CELERIAC_AMQP_URL: 'amqp://127.0.0.1', CELERIAC_DATABASE_URL: 'postgres://127.0.0.1/db' }
  expect(loadConfig(schema, { env }).config).toMatchObject({
    httpHost: '127.0.0.1',
    httpPort,
    amqpHeartbeatS: 1,
  })
})

test('the guide names every secret variable, and operators inherit none of them', () => {
  const [section] = /^## Secrets$.*?^## /ms.exec(read('docs/operations/security.md'))
  const names = section.replace('<NAME>', 'SHOP').match(/(?<=`)(CELERIAC_|PG)\w+(?=`)/g)
  expect(names).toEqual(expect.arrayContaining(secretVariables))
  const files = names.filter((name) => name.startsWith('CELERIAC_')).map((name) => `${name}_FILE`)
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const name of [...names, ...files, 'HARMLESS']) vi.stubEnv(name, 's3cret')
  const inherited = Object.entries(inheritedEnvironment()).filter(([, value]) => value === 's3cret')
  expect(inherited).toEqual([['HARMLESS', 's3cret']])
})

test('Compose publishes only the API, Prometheus and Grafana, and only on loopback', () => {
  const published = Object.entries(services).flatMap(([name, { ports = [] }]) =>
    ports.map((port) => `${name} ${port.split(':')[0]}`),
  )
  expect(published).toEqual(['scheduler 127.0.0.1', 'prometheus 127.0.0.1', 'grafana 127.0.0.1'])
  for (const name of ['worker', 'rabbitmq', 'postgres'])
    expect(services[name].networks.map((network) => networks[network].internal)).toEqual([true])
})

test.each(['migrate', 'scheduler', 'worker'])('Compose runs %s read-only and without privileges', (name) => {
  expect(services[name]).toMatchObject({
    read_only: true,
    cap_drop: ['ALL'],
    security_opt: ['no-new-privileges:true'],
  })
  for (const key of ['user', 'privileged', 'cap_add']) expect(services[name]).not.toHaveProperty(key)
})

test('the secrets of Compose stay out of git and the images', () => {
  const file = 'deploy/.env'
  expect(read('deploy/.gitignore').split('\n')).toContain('.env')
  expect(dockerignore().add(read('.dockerignore')).ignores(file)).toBe(true)
})
