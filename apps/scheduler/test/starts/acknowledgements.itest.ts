/** Random failures, reruns, rejections and acknowledgements, compared with a model of what a person has not seen yet. */
import { failed, succeeded } from '@celeriac/testkit'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { callerOf, Installation, patience } from './installation.ts'

const site = new Installation()
beforeAll(() => site.startOnPostgres())
afterAll(() => site.stop())

const list = async (subject, query = '') =>
  (await site.call('GET', `attention${query}`)).items.filter((item) => item.subject === subject)
const acknowledge = (id) => site.call('PUT', `attention/${id}/acknowledgement`, { note: 'known' })
const untilAsked = (id) =>
  vi.waitFor(async () => {
    const { items } = await site.call('GET', `approvals?run_id=${id}`)
    expect(items).toHaveLength(1)
    return items[0]
  }, patience)

async function decide(id, verb) {
  await untilAsked(id)
  await site.call('POST', `runs/${id}/operators/ask/${verb}`, {})
}

function register(name, work = {}) {
  const operators = { ask: { wait: 'approval' }, work: { algo_name: 'algo_local_pass_through', ...work } }
  return site.call(
    'POST',
    'dags',
    JSON.stringify({ name, parameters: { n: 0 }, dag: { operator_details: operators } }),
  )
}

test.each([1, 2])(
  'the list has exactly the failures that nobody has acknowledged (seed %i)',
  async (seed) => {
    let state = seed * 7_919
    const pick = (choices) => choices[(state = (state * 48_271) % 2_147_483_647) % choices.length]
    const name = `model-${seed}`
    await register(name, { depends_on: ['ask'] })
    // Each run has its present failure, or null. A line is an item as somebody once saw it.
    const [runs, lines, history] = [new Map(), [], []]
    const open = (cause) => [...runs.values()].filter((each) => each?.cause === cause && !each.seenIn)

    async function finish(id) {
      const end = pick(['disk', 'disk', 'disk', 'network', 'rejected', 'succeeded', 'cancelled', 'cancelled'])
      history.push(end)
      const failure = { ...failed(false), failure: { code: 'TASK_FAILED', message: end } }
      site.scripts.set('work', end === 'succeeded' ? succeeded : () => failure)
      await untilAsked(id)
      if (end === 'cancelled') await site.call('POST', `runs/${id}/cancel`, {})
      else await decide(id, end === 'rejected' ? 'reject' : 'approve')
      await site.waitFor(id, ['succeeded', 'cancelled'].includes(end) ? end : 'failed')
      if (end !== 'cancelled') runs.set(id, ['disk', 'network'].includes(end) ? { cause: end } : null)
    }
    const actions = {
      start: async (n) => finish((await site.call('POST', `dags/${name}/runs`, { parameters: { n } })).id),
      async rerun() {
        const id = pick([...runs.keys()])
        if (id === undefined) return
        await site.call('POST', `runs/${id}/rerun`, { from: 'ask' })
        await finish(id)
      },
      async acknowledge() {
        const line = pick(lines.slice(-5))
        if (line === undefined || line.failures.some(({ seenIn }) => seenIn === line.id)) return
        if (line.failures.some((each) => !open(each.cause).includes(each)))
          return expect(acknowledge(line.id)).rejects.toThrow('NOT_FOUND_ATTENTION_ITEM')
        await acknowledge(line.id)
        for (const each of line.failures) each.seenIn = line.id
      },
      async undo() {
        const id = pick([...runs.values()].flatMap((each) => each?.seenIn ?? []))
        if (id === undefined) return
        await site.call('DELETE', `attention/${id}/acknowledgement`)
        for (const each of runs.values()) if (each?.seenIn === id) delete each.seenIn
        lines.length = 0
      },
    }
    for (let n = 0; n < 45; n++) {
      const action = pick(['start', 'start', 'rerun', 'rerun', 'rerun', 'acknowledge', 'acknowledge', 'undo'])
      history.push(action)
      await actions[action](n)
      const items = await list(name)
      const listed = items.flatMap(({ message, count }) => Array(count).fill(message))
      expect(listed.toSorted(), history.join(' ')).toEqual(
        [...open('disk'), ...open('network')].map(({ cause }) => cause),
      )
      lines.push(...items.map(({ id, message }) => ({ id, failures: open(message) })))
    }
  },
)

test('a rejection in a child run needs attention only if something else failed too', async () => {
  await register('child')
  const call = { run: { dag: 'child', parameters: { n: '${{ item }}' } }, for_each: [7], retries: 0 }
  await site.call('POST', 'dags', callerOf('parent', call))
  for (const [script, count] of [
    [succeeded, 0],
    [() => failed(false), 1],
  ]) {
    site.scripts.set('work', script)
    const { id } = await site.call('POST', 'dags/parent/runs', {})
    const [child] = await site.childrenOf(id)
    expect(await untilAsked(child)).toMatchObject({
      context: { parameters: { n: 7 } },
      parent: { run_id: id, operator_id: 'call.0' },
    })
    await decide(child, 'reject')
    await site.waitFor(id, 'failed')
    expect(await list('parent')).toHaveLength(count)
  }
  const { id } = await site.call('POST', 'dags/child/runs', {})
  await decide(id, 'reject')
  await site.waitFor(id, 'failed')
  expect(await list('child')).toMatchObject([{ operator_id: 'work' }])
})

test('an approval hides the values that a sensitive operator gave its run', async () => {
  const call = { run: { dag: 'child', parameters: { n: 987_654_321 } }, sensitive: true }
  await site.call('POST', 'dags', callerOf('discreet', call))
  const [child] = await site.childrenOf((await site.call('POST', 'dags/discreet/runs', {})).id)
  expect(JSON.stringify(await untilAsked(child))).not.toContain('987654321')
})

test('a pool that is paused again is listed again, and the audit log has the note', async () => {
  await site.call('PATCH', 'pools/night', { max_running: 0 })
  await acknowledge((await list('night'))[0].id)
  expect(await list('night')).toEqual([])
  expect(await list('night', '?acknowledged=true')).toMatchObject([{ acknowledgement: { note: 'known' } }])
  for (const limit of [1, 0]) await site.call('PATCH', 'pools/night', { max_running: limit })
  expect(await list('night')).toHaveLength(1)
  const { items } = await site.call('GET', 'audit')
  expect(items.find(({ action }) => action === 'attention.acknowledge')).toMatchObject({
    target: 'night',
    details: { kind: 'paused_pool', note: 'known' },
  })
})

test('each part of a partly acknowledged item has its own question, and a note keeps no password', async () => {
  const ask = { wait: { approval: { message: 'Pay ${{ parameters.n }}?' } } }
  await site.call('POST', 'dags', callerOf('pays', ask, { parameters: { n: 0 } }))
  const start = async (n) => untilAsked((await site.call('POST', 'dags/pays/runs', { parameters: { n } })).id)
  await start(100)
  const note = 'see postgres://shop:Zq8vLm3xTr7k@db/shop'
  await site.call('PUT', `attention/${(await list('pays'))[0].id}/acknowledgement`, { note })
  await start(900)
  const items = await list('pays', '?acknowledged=true')
  expect(items.map(({ message }) => message)).toEqual(['Pay 900?', 'Pay 100?'])
  expect(JSON.stringify(items)).not.toContain('Zq8vLm3xTr7k')
})
