import { isDeepStrictEqual } from 'node:util'
import type { JsonValue, OperatorAttempt, OperatorTask, Template } from '@celeriac/core'
import type { Execution } from '../executions.ts'
import type { StoredRun } from '../store/memory-database.ts'
import { hasBegun, isOver, itemsOf, kindOf, operatorOf, taskName, type Change } from './change.ts'
import type { OracleDeps } from './violation.ts'

interface ItemList {
  readonly items: readonly { index: number; item: JsonValue; outputs: Record<string, { uri: string }> }[]
}

/** Checks `for_each` operators against their lists, and the values that operators read. */
export class ItemOracle {
  readonly #deps: OracleDeps
  /** The list that each `for_each` operator had to read when it last began. */
  readonly #lists = new Map<string, JsonValue | undefined>()
  /** The last attempt of each item that a rerun has made obsolete. */
  readonly #outdated = new Map<string, number>()
  /** The value that each attempt has to read, as it was when the attempt became ready. */
  readonly #toRead = new Map<string, JsonValue | undefined>()

  constructor(deps: OracleDeps) {
    this.#deps = deps
  }

  onChange(change: Change): void {
    const { run, moves } = change
    if (isOver(change.headBefore) && !change.hasSkip) this.#noteRerun(change)
    for (const move of moves) {
      const { task } = move
      const { forEach, templates } = operatorOf(run, task)
      if (task.state === 'ready' && task.attemptId !== null && kindOf(run, task) !== 'for_each')
        this.#toRead.set(task.attemptId, upstreamValue(run, templates?.[0]))
      if (forEach === undefined || task.item !== undefined || !hasBegun(move)) continue
      const list = forEach.templates === undefined ? forEach.list : upstreamValue(run, forEach.templates[0])
      this.#lists.set(taskName(run, task), list)
    }
    const touched = new Set(moves.map(({ task }) => task.item?.of ?? task.ordinal))
    for (const task of run.tasks)
      if (touched.has(task.ordinal) && kindOf(run, task) === 'for_each') {
        this.#checkItems(run, task)
        if (task.state === 'succeeded') this.#checkResults(run, task)
      }
  }

  onExecution({ attempt }: Execution): void {
    if (attempt.algoName === 'algo_local_collect') this.#checkCollector(attempt)
    const [read, expected] = [attempt.params['read'], this.#toRead.get(attempt.attemptId)]
    if (read !== undefined && expected !== undefined && read !== expected)
      this.#deps.fail(
        'values_are_current',
        `${attempt.runId}/${attempt.operatorId} reads the value ${JSON.stringify(read)} in place of ${JSON.stringify(expected)}`,
      )
  }

  /** The worker that appends the tables must find exactly the succeeded items in its file. */
  #checkCollector({ runId, attemptId, params }: OperatorAttempt): void {
    const { database, artifacts, fail } = this.#deps
    const run = database.runs.get(runId)
    const task = run?.tasks.find((each) => each.attemptId === attemptId && each.wait !== undefined)
    if (run === undefined || task === undefined || isOver(task)) return
    const expected = itemsOf(run, task.ordinal)
      .slice(0, task.wait?.items)
      .filter(({ state }) => state === 'succeeded')
      .map(({ item, result }) => [item?.index, item?.value, result?.outputs['0']?.uri])
    const file = JSON.parse(artifacts.get(params['list_uri'] as string) ?? 'null') as ItemList | null
    const found = file?.items.map(({ index, item, outputs }) => [index, item, outputs['0']?.uri])
    if (!isDeepStrictEqual(found, expected))
      fail('results_in_order', `${taskName(run, task)} collects ${JSON.stringify(found)}`)
  }

  /** Every item runs again if the rerun names its operator, or repeats an operator upstream of it. A resume names none. */
  #noteRerun({ run, moves, isResume }: Change): void {
    const asked = isResume ? { from: 'failed', only: false } : this.#deps.requests.reruns.get(run.head.id)
    const { from, only } = asked ?? { from: '', only: true }
    const { operators } = run.dag.plan
    const repeated = new Set(moves.map(({ task }) => task.ordinal))
    for (const { id, ordinal, upstream } of operators) {
      const follows = (!only || from === 'failed') && upstream.some((source) => repeated.has(source))
      if (id !== from && !follows) continue
      for (const item of itemsOf(run, ordinal)) {
        const before = moves.find(({ task }) => task.ordinal === item.ordinal)?.before ?? item
        this.#outdated.set(taskName(run, item), before.attempt)
      }
    }
  }

  #checkItems(run: StoredRun, task: OperatorTask): void {
    const { fail } = this.#deps
    const name = taskName(run, task)
    const items = itemsOf(run, task.ordinal)
    const open = items.filter((item) => !isOver(item))
    const active = open.filter(({ state }) => state !== 'pending')
    if (items.some(({ item }, index) => item?.index !== index))
      fail('items_follow_list', `${name} has the items ${items.map(({ item }) => item?.index).join()}`)
    if (active.length > (operatorOf(run, task).forEach?.maxActive ?? Infinity))
      fail('max_active_holds', `${name} has ${active.length} active items`)
    const [outliving] = task.state === 'pending' ? active : task.state === 'waiting' ? [] : open
    if (outliving !== undefined)
      fail(
        'items_follow_list',
        `${name} is ${task.state}, and ${taskName(run, outliving)} is ${outliving.state}`,
      )
    const list = this.#lists.get(name)
    if (task.wait?.items === undefined || list === undefined) return
    const values = items.slice(0, task.wait.items).map(({ item }) => item?.value)
    if (!isDeepStrictEqual(values, list) || open.some(({ item }) => (item?.index ?? 0) >= values.length))
      fail('items_follow_list', `${name} has the items ${JSON.stringify(values)} for ${JSON.stringify(list)}`)
  }

  #checkResults(run: StoredRun, task: OperatorTask): void {
    const fail = (what: string): void => this.#deps.fail('results_in_order', what)
    const items = itemsOf(run, task.ordinal).slice(0, task.wait?.items)
    for (const item of items) {
      const name = taskName(run, item)
      const echo = item.result?.values?.['echo']
      if (item.state !== 'succeeded' && item.state !== 'skipped') fail(`${name} counts, and is ${item.state}`)
      if (item.attempt <= (this.#outdated.get(name) ?? 0))
        fail(`${name} counts, and is from before the rerun`)
      if (kindOf(run, item) !== 'run' && echo !== undefined && !isDeepStrictEqual(echo, item.item?.value))
        fail(`${name} has the result for ${JSON.stringify(echo)}`)
    }
    const rows = items.map(({ state, result }): Record<string, JsonValue> =>
      state === 'succeeded' ? { ...result?.metrics, ...result?.values } : {},
    )
    const names = new Set(rows.flatMap((row) => Object.keys(row)))
    const lists = Object.fromEntries([...names].map((name) => [name, rows.map((row) => row[name] ?? null)]))
    if (!isDeepStrictEqual(task.result?.values, lists))
      fail(`${taskName(run, task)} has ${JSON.stringify(task.result?.values)}, not ${JSON.stringify(lists)}`)
  }
}

/** The value that the template refers to, or undefined if its operator has none now. */
function upstreamValue({ tasks }: StoredRun, template: Template | undefined): JsonValue | undefined {
  const [reference] = template?.parts ?? []
  if (typeof reference !== 'object') return undefined
  const { state, result } = tasks[reference.from ?? -1] ?? {}
  return state === 'succeeded' ? { ...result?.metrics, ...result?.values }[reference.key ?? ''] : undefined
}
