import { artifactLayout, pathOf } from '@celeriac/artifacts'
import { assembleRun, newOperatorTask } from '@celeriac/core'
import type { DagPlan, JsonObject, OperatorTask, RunRecord, RunSelection } from '@celeriac/core'
import { createAlgorithmCatalog, parseDagDocument, runTimes } from '@celeriac/dag'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { planRun } from '../../src/runs/partial/plan-run.ts'
import { takeOutputs } from '../../src/runs/partial/take-outputs.ts'

const algorithms = createAlgorithmCatalog([])
const result = { outputs: {}, metrics: {}, compat: [] }
const task = { task: 't' }
const after = (id: string, details: object = task) => ({ ...details, depends_on: id })

function planOf(details: object): DagPlan {
  const source = JSON.stringify({ parameters: { n: 1 }, dag: { operator_details: details } })
  const parsed = parseDagDocument(source, { algorithms })
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems))
  return parsed.plan
}

interface Case {
  readonly earlier: object
  readonly present?: object
  /** All other operators have succeeded. */
  readonly tasks?: Readonly<Record<string, Partial<OperatorTask>>>
  readonly items?: readonly OperatorTask[]
  readonly head?: object
  readonly given?: { readonly n?: number; readonly datasets?: Record<string, JsonObject> }
}

function select(
  selection: RunSelection,
  { earlier, present = earlier, tasks = {}, items = [], head, given }: Case,
) {
  const plan = planOf(earlier)
  const inputsWith = (n = 1, datasets = {}) => ({ context: { ...runTimes(0), parameters: { n } }, datasets })
  const own = plan.operators.map(({ id, ordinal }) =>
    Object.assign(newOperatorTask(ordinal), { state: 'succeeded', result }, tasks[id]),
  )
  const run = assembleRun({ id: 'source', dagId: 'dag', ...inputsWith(), ...head } as never, plan, [
    ...own,
    ...items,
  ])
  const store = {
    findRun: async () => ({ ...run, id: 'source' }) as unknown as RunRecord,
    listLatestDueRunIds: async () => ['source'],
  }
  return planRun(
    {
      dagId: 'dag',
      plan: planOf(present),
      selection,
      isDraft: false,
      givenAfter: async () => inputsWith(given?.n, given?.datasets),
    },
    { store, algorithms, artifacts: artifactLayout('file:///unused') },
  )
}

const approved = {
  train: task,
  ask: after('train', { wait: 'approval' }),
  pack: after('ask'),
  ship: after('pack'),
}
const onlyShip = { only: ['ship'], reuse: 'source' }

test('an approval that was given is taken with its values', async () => {
  const values = { by: 'ann', comment: null }
  const { settled } = await select(onlyShip, {
    earlier: approved,
    tasks: { ask: { result: { ...result, values } } },
  })
  expect(settled[1]).toMatchObject({ state: 'succeeded', result: { values, reuse: { kind: 'taken' } } })
})

test.each<[string, Omit<Case, 'earlier'> & Partial<Case>]>([
  ['is still open', { tasks: { ask: { state: 'waiting', result: null } } }],
  ['was rejected', { tasks: { ask: { state: 'failed', result: null } } }],
  ['did not exist', { earlier: { train: task, pack: after('train'), ship: after('pack') } }],
  ['was a task', { earlier: { ...approved, ask: after('train') } }],
  ['was a pause', { earlier: { ...approved, ask: after('train', { wait: 1 }) } }],
  [
    'needed a lower role',
    { present: { ...approved, ask: after('train', { wait: { approval: { role: 'admin' } } }) } },
  ],
  ['was given for other work', { earlier: { ...approved, train: { ...task, args: [1] } } }],
  ['was given for other values', { given: { n: 2 } }],
  ['was given in another DAG', { head: { dagId: 'other' } }],
  ['was given in a draft', { head: { isDraft: true } }],
])('nothing runs after an approval that %s, even in a named run', async (_, differences) => {
  await expect(select(onlyShip, { earlier: approved, present: approved, ...differences })).rejects.toThrow(
    /approval ask .*run from/,
  )
})

test('a run from the approval asks again', async () => {
  const { settled } = await select(
    { from: ['ask'] },
    { earlier: approved, tasks: { ask: { state: 'failed' } } },
  )
  expect(settled.map(({ ordinal }) => ordinal)).toEqual([0])
})

test('the operator whose value is read is needed', async () => {
  const earlier = { up: task, it: { ...task, args: ['${{ operators.up.v }}'] } }
  await expect(select({ only: ['it'] }, { earlier, tasks: { up: { state: 'failed' } } })).rejects.toThrow(
    'no outputs of up',
  )
})

test.each<[string, object, Case['given'], object?]>([
  ['parameters.n', { ...task, args: ['${{ parameters.n }}-${{ item }}'], for_each: [1] }, { n: 2 }],
  ['parameters.n', { ...task, for_each: ['${{ parameters.n }}'] }, { n: 2 }],
  ['for_each', { ...task, for_each: [1] }, {}, { ...task, for_each: [1, 2] }],
  ['dag:child', { run: 'child' }, { datasets: { 'dag:child': { version: 2 } } }],
])('a change of %s makes an outcome out of date', async (field, up, given, edited = up) => {
  const [earlier, present] = [up, edited].map((details) => ({ up: details, it: after('up') }))
  await expect(select({ from: ['it'] }, { earlier, present, given } as Case)).rejects.toThrow(
    `differ in ${field}`,
  )
})

test('a pause does not depend on the parameters', async () => {
  const { sourceId } = await select(
    { from: ['it'] },
    { earlier: { up: { wait: 1 }, it: after('up') }, given: { n: 2 } },
  )
  expect(sourceId).toBe('source')
})

test('neither an item nor a list of values stands in for a single operator', async () => {
  const earlier = { up: { ...task, for_each: [1] } }
  const items = [
    { ...newOperatorTask(1), state: 'succeeded', result, item: { of: 0, index: 0, value: 1 } } as const,
  ]
  for (const id of ['up', 'up.0']) {
    const present = { [id]: task, it: after(id) }
    await expect(select({ from: ['it'], reuse: 'source' }, { earlier, present, items })).rejects.toThrow(
      `no outputs of ${id}`,
    )
  }
})

test('a failure that is allowed does not hold up what follows', async () => {
  const earlier = { up: { ...task, allow_failure: true }, it: after('up') }
  const { settled } = await select(
    { from: ['it'] },
    { earlier, tasks: { up: { state: 'failed', result: null } } },
  )
  expect(settled).toMatchObject([{ state: 'skipped', result: { skippedBy: 'allow_failure' } }])
})

test('the table of a child run is kept when that run is removed', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'partial-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const artifacts = artifactLayout(pathToFileURL(folder).href)
  const uri = artifacts.portUri({ runId: 'child', operatorId: 'score', attempt: 1 }, 0)
  await mkdir(pathOf(uri), { recursive: true })
  await writeFile(join(pathOf(uri), 'data'), 'rows')
  const settled = [
    {
      ordinal: 0,
      state: 'succeeded',
      attempt: 1,
      result: { ...result, outputs: { 0: { type: 'Table', uri } } },
    } as const,
  ]
  const plan = planOf({ up: { run: { dag: 'child', output: 'score' } } })
  const [taken] = await takeOutputs({ runId: 'new', sourceId: 'source', plan, settled }, artifacts)
  await rm(pathOf(artifacts.runPrefix('child')), { recursive: true })
  expect(await readFile(join(pathOf(taken?.result.outputs['0']?.uri ?? ''), 'data'), 'utf8')).toBe('rows')
})
