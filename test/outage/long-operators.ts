import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import type { RunView } from '../support/api-client.ts'
import { Fleet, type Member } from '../support/fleet.ts'
import { root } from '../support/processes.ts'

/** The broker takes deliveries back after 3 s, so without the hand-over it would deliver an operator of 6 s again. */
const impatient = { consumerTimeoutMs: 3_000, channelTickMs: 500 }
export const tooLongS = 6

export const startImpatientFleet = (workers: number, handOverAfterS: number): Promise<Fleet> =>
  Fleet.start({
    schedulers: 1,
    workers,
    concurrency: 1,
    rabbit: impatient,
    env: {
      CELERIAC_ALGORITHMS_DIR: join(root, 'test', 'chaos', 'algorithms'),
      CELERIAC_HAND_OVER_AFTER: String(handOverAfterS),
      CELERIAC_DRAIN_TIMEOUT_S: '0',
    },
  })

const ledgerOf = (fleet: Fleet): string => join(fleet.platform.scratchDir, 'ledger')

export async function aRun(fleet: Fleet, seconds: number): Promise<string> {
  const params = { ledger: ledgerOf(fleet), seconds }
  const document = {
    dag: { operator_list: ['long'], operator_details: { long: { algo_name: 'algo_local_ledger', params } } },
  }
  const { id } = await fleet.schedulers[0]!.api.submit(JSON.stringify(document))
  await expect.poll(() => executions(fleet, id)).toHaveLength(1)
  return id
}

/** Whose lease guards the run's operator. */
export async function holderOf(fleet: Fleet, id: string): Promise<Member> {
  const { operators } = await fleet.schedulers[0]!.api.json<RunView>('GET', `/api/v1/runs/${id}`)
  const holder = fleet.workers.find(({ name }) => operators[0]?.worker === `${name}@chaos`)
  if (holder === undefined) throw new Error(`nobody holds ${JSON.stringify(operators)}`)
  return holder
}

/** How many attempts the worker has acked while they ran; what the broker says of its queues is some seconds old. */
async function handedOver(worker: Member): Promise<number> {
  const text = await (await fetch(`${worker.url}/metrics`)).text()
  const counts = text.matchAll(/^celeriac_broker_deliveries_total\{.*disposition="handed_over".*\} (\d+)$/gm)
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0)
}

export const allHandedOver = async (fleet: Fleet): Promise<number> =>
  (await Promise.all(fleet.workers.map(handedOver))).reduce((sum, count) => sum + count, 0)

export const finished = async (fleet: Fleet, id: string): Promise<unknown> => {
  const { state, operators } = await fleet.schedulers[0]!.api.waitFor(id, ['succeeded', 'failed'])
  return { state, operators: operators.map(({ attempt }) => ({ attempt })) }
}

/** What was written of a run to the ledger by whoever executed it. */
export async function executions(
  fleet: Fleet,
  id: string,
  what = 'began',
): Promise<readonly { attempt: number }[]> {
  const text = await readFile(ledgerOf(fleet), 'utf8').catch(() => '')
  const lines = text.split('\n').filter(Boolean)
  return lines
    .map((line) => JSON.parse(line) as { run: string; what: string; attempt: number })
    .filter((entry) => entry.run === id && entry.what === what)
}
