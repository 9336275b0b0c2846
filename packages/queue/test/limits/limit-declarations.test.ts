import { Celeriac, type CeleriacOptions, type TaskDeclarationOptions } from '@celeriac/tasks'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { resolveLimits } from '../../src/limits/task-limits.ts'

// Declaring connects to nothing.
const broker = 'amqp://127.0.0.1:1'
const redis = 'redis://127.0.0.1:1'
const createApp = (options: Partial<CeleriacOptions> = {}) =>
  new Celeriac({ broker, backend: redis, ...options })
const declare = (app: Celeriac, options: unknown, name = 'job') =>
  app.task(name, z.tuple([]), () => null, options as TaskDeclarationOptions)
const problem = (path: string, text = '') =>
  expect.objectContaining({
    code: 'CONFIG_INVALID',
    details: { problems: [{ path, message: expect.stringContaining(text) }] },
  })

describe('declaring limits', () => {
  it.each([
    [{ unique: {} }, 'unique.for'],
    [{ unique: { for: 1, key: 'id' } }, 'unique.key'],
    [{ debounce: { wait: 0 } }, 'debounce.wait'],
    [{ concurrency: { max: 1.5 } }, 'concurrency.max'],
    [{ concurrency: { max: 1, limit: 2 } }, 'concurrency'],
    [{ rate: { limit: '10 per second' } }, 'rate.limit'],
    [{ rate: { limit: '0/s' } }, 'rate.limit'],
    [{ unique: { for: 1 }, debounce: { wait: 1 } }, 'debounce'],
    [{ debounce: { wait: 2, maxWait: 1 } }, 'debounce.maxWait'],
    [{ concurrency: [{ max: 1 }, { max: 0 }] }, 'concurrency.1.max'],
    [{ rate: [1, 2].map((limit) => ({ name: 'api', limit })) }, 'rate.name'],
    [{ rate: { limit: 1 }, takesFailure: true }, 'takesFailure'],
  ])('rejects %j', (options, path) => {
    const app = createApp()
    expect(() => declare(app, options)).toThrow(problem(path))
    expect(app.taskNames).toEqual([])
  })

  it.each(['rpc://', 'memory://', 'disabled://'])('rejects limits with only RabbitMQ and %s', (backend) => {
    const limited = { concurrency: { max: 1 } }
    expect(() => declare(createApp({ backend }), limited)).toThrow(problem('limitStore', 'redis://'))
    expect(declare(createApp({ backend, limitStore: redis }), limited).name).toBe('job')
    expect(declare(createApp({ backend, broker: redis }), limited).name).toBe('job')
  })

  it.each([
    [broker, {}, 'only Redis'],
    [redis, { concurrency: { max: 2, ordered: true } }, 'max: 1'],
    [redis, { concurrency: { max: () => 1, ordered: true } }, 'max: 1'],
    [redis, { concurrency: [1, 1].map((max) => ({ max, ordered: true })) }, 'only one'],
    [redis, { unique: { for: 0 } }, 'unique'],
    [redis, { debounce: { wait: 1 } }, 'debounce'],
    [redis, { acksLate: false }, 'acksLate'],
    [redis, { rateLimit: '1/s' }, 'rateLimit'],
  ])('rejects an order that %s cannot keep with %j', (url, options, text) => {
    const ordered = { concurrency: { max: 1, ordered: true }, ...options }
    expect(() => declare(createApp({ broker: url }), ordered)).toThrow(problem('concurrency.ordered', text))
  })

  it('rejects a limit store that is not one', () => {
    expect(() => createApp({ limitStore: 'rpc://' })).toThrow(problem('limitStore'))
    const app = createApp({ limitStore: `${redis}/first` })
    expect(() => declare(app, { rate: { limit: 1 } })).toThrow('the URL of the limit store is not valid')
  })

  it('rejects a function that a custom store would not enforce', () => {
    const app = createApp({ limitStore: { acquireLease() {}, exchangeCalls() {} } })
    expect(() => declare(app, { rate: { limit: () => 1 } })).toThrow(problem('limitStore', 'function'))
  })

  it('rejects a shared limit that two tasks declare differently', () => {
    const app = createApp()
    declare(app, { rate: { name: 'api', limit: '1/s' }, concurrency: { name: 'api', max: 2 } }, 'first')
    declare(app, { rate: { name: 'api', limit: '60/m' } }, 'same')
    expect(() => declare(app, { rate: { name: 'api', limit: '2/s' } })).toThrow(/invalid/)
    expect(() => declare(app, { concurrency: { name: 'api', max: 3 } })).toThrow(
      problem('concurrency.max', 'first'),
    )
  })
})

it('a lease asks for the declared maximum, so that a late renewal cannot add a holder', () => {
  const { declaration } = declare(createApp(), { concurrency: [{ max: 1 }, { max: () => 3 }] })
  expect(resolveLimits(declaration, { args: [], kwargs: {} }, '').leases).toMatchObject([
    { max: 1 },
    { max: 3 },
  ])
})

describe('the keys of limits', () => {
  const schema = z.object({ user: z.string(), filter: z.record(z.string(), z.number()).optional() })
  const keyOf = (task, kwargs, args = [], prefix = '') =>
    resolveLimits(task.declaration, { args, kwargs }, prefix).merge?.key

  it('are the same for the same arguments, however they are written, and hide them', () => {
    const task = createApp().task('job', schema, () => null, { unique: { for: 1 } })
    const key = keyOf(task, { user: 'secret', filter: { a: 1, b: 2 } })
    expect(keyOf(task, { filter: { b: 2, a: 1 } }, ['secret'])).toBe(key)
    expect(keyOf(task, { user: 'secret', filter: { a: 2, b: 1 } })).not.toBe(key)
    expect(keyOf(task, { user: 'secret', filter: { a: 1, b: 2 } }, [], 'staging.')).not.toBe(key)
    expect(key).not.toContain('secret')
  })

  it('stay when a limit becomes the first of a list', () => {
    const lineOf = (concurrency) =>
      resolveLimits(declare(createApp(), { concurrency }).declaration, { args: [], kwargs: {} }, '').line
    expect(lineOf([{ max: 1 }, { max: 2 }]).split(' ')[0]).toBe(lineOf({ max: 1 }))
  })

  it('keep the parts of a list apart', () => {
    const unique = { for: 1, key: ({ user }) => user.split('|') }
    const task = createApp().task('job', schema, () => null, { unique })
    expect(keyOf(task, { user: 'a,b|c' })).not.toBe(keyOf(task, { user: 'a|b,c' }))
  })
})
