import { Celeriac } from '@celeriac/tasks'
import { describe, expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { createTestQueue } from '../../src/testing/index.ts'

const key = ([tenant]) => tenant

/** Calls the task once for each letter, and gives the seconds at which each tenant's handlers started. */
async function play(options, tenants: string, handle = (_context, queue, _count) => queue.sleep(1)) {
  const app = new Celeriac({ broker: 'memory://' })
  const names: string[] = []
  const task = app.task(
    'job',
    z.tuple([z.string()]),
    ([tenant], context) => handle(context, queue, names.push(tenant)),
    options,
  )
  const queue = await createTestQueue(app)
  onTestFinished(() => queue.stop())
  const results = await app.applyMany(tenants.split('').map((tenant) => task.si(tenant)))
  const attempts = await queue.drain()
  const starts = {}
  for (const [index, { startedAt }] of attempts.entries())
    (starts[names[index]] ??= []).push(
      Math.round((Number(startedAt) - Number(attempts[0].startedAt)) / 1_000),
    )
  return { starts, results }
}

describe('limits that depend on the arguments', () => {
  it('give each tenant its own max', async () => {
    const concurrency = { key, max: ([tenant]) => (tenant === 'a' ? 1 : 3) }
    expect((await play({ concurrency }, 'aaabbbb')).starts).toEqual({ a: [0, 1, 2], b: [0, 0, 0, 1] })
  })

  it('give each tenant its own rate', async () => {
    const rate = { key, limit: ([tenant]) => (tenant === 'a' ? '1/m' : 0.5) }
    expect((await play({ rate }, 'aaabbb')).starts).toEqual({ a: [0, 60, 120], b: [0, 2, 4] })
  })

  it('are asked again before a waiting call starts', async () => {
    let max = 1
    const upgrade = (_context, queue) => queue.sleep(1).then(() => (max = 3))
    const { starts } = await play({ concurrency: { max: () => max } }, 'aaaaa', upgrade)
    expect(starts).toEqual({ a: [0, 1, 1, 1, 2] })
  })

  it.each([
    [{ concurrency: { max: () => 0 } }, 'concurrency.max of job must return'],
    [{ concurrency: { max: async () => 1 } }, 'not a promise'],
    [{ rate: { limit: () => undefined } }, 'rate.limit of job must return'],
    [{ rate: { limit: () => 'often' } }, 'rate.limit of job must return'],
  ])('fail a call that gets no valid value (%#)', async (options, text) => {
    await expect((await play(options, 'a')).results[0].get()).rejects.toThrow(text)
  })
})

describe('a list of limits', () => {
  it('limits each tenant and all of them', async () => {
    const { starts } = await play({ concurrency: [{ key, max: 1 }, { max: 2 }] }, 'aabc')
    expect(starts).toEqual({ a: [0, 1], b: [0], c: [1] })
  })

  it('keeps every rate, also where two have the same key', async () => {
    const rate = [{ key, limit: '1/m' }, { limit: '6/m' }, { limit: '1/s' }]
    expect((await play({ rate }, 'aabb')).starts).toEqual({ a: [0, 60], b: [10, 70] })
  })

  it('may be empty', async () => {
    expect((await play({ rate: [], concurrency: [] }, 'aa')).starts).toEqual({ a: [0, 0] })
  })
})

describe('a retry with hold', () => {
  const refuseFirst = (options) => (context, _queue, count) =>
    count === 1 ? context.retry({ countdown: 30, ...options }) : null
  const rate = [
    { key, limit: 1 },
    { name: 'all', limit: 1 },
  ]

  it.each([
    ['its own key', { concurrency: { key, max: 1 } }, { hold: true }, { a: [0, 30, 30], b: [0] }],
    ['no limit that all tenants share', { rate }, { hold: true }, { a: [0, 30, 31], b: [1] }],
    ['the only limit', { concurrency: { max: 1 } }, { hold: true }, { a: [0, 30, 30], b: [30] }],
    ['the named limit', { rate }, { hold: 'all', maxRetries: 0 }, { a: [0, 31], b: [30] }],
    ['its key when no retry is left', { rate }, { hold: true, maxRetries: 0 }, { a: [0, 30], b: [1] }],
  ])('holds %s', async (_what, options, retry, expected) => {
    expect((await play(options, 'aba', refuseFirst(retry))).starts).toEqual(expected)
  })

  it.each([
    [{}, true],
    [{ rate }, 'al'],
  ])('fails if the task has no such limit (%#)', async (options, hold) => {
    const { results } = await play(options, 'a', refuseFirst({ hold }))
    await expect(results[0].get()).rejects.toThrow('job has no concurrency or rate')
  })
})
