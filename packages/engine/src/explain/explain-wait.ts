/** Why an operator task is `waiting`, and why an item has not begun. */
import { isFinalTaskState, itemId, listItems, waitDeadlineOf, type TaskWait } from '@celeriac/core'
import { reason, type Reason } from './explanation.ts'
import type { Subject, Told } from './facts.ts'
import { counted, isoOf, lasting, listed } from './wording.ts'

export function explainWaiting(subject: Subject): Told {
  const { operator, task, facts } = subject
  const wait = task.wait ?? { since: facts.now }
  if (operator.forEach !== undefined) return explainItems(subject)
  const { reasons, next } = explainOwnWait(subject, wait)
  return { reasons: [...reasons, ...waitLimit(subject, wait)], next }
}

function explainOwnWait({ operator, task, facts }: Subject, wait: TaskWait): Told {
  const { now, run } = facts
  const { until = now, polls = 0, note = null } = wait
  const since = isoOf(wait.since)
  const due = until <= now ? 'now' : `at ${isoOf(until)}, in ${lasting(until - now)}`
  const said = note === null || note === '' ? '' : `: ${note}`
  const waited = lasting(now - wait.since)
  if (operator.wait?.kind === 'time') {
    const message = `it is waiting for a time; the wait ends ${due}`
    return {
      reasons: [reason('waits_for_time', message, { since, until: isoOf(until) })],
      next: 'the time comes',
    }
  }
  if (operator.wait?.kind === 'approval') {
    const { role } = operator.wait
    const message = `it has been waiting for ${waited} for approval by somebody with the role ${role}${said}`
    return {
      reasons: [reason('waits_for_approval', message, { since, role, question: note })],
      next: `somebody decides: celeriac approve ${run.id} ${operator.id}, or celeriac reject`,
    }
  }
  if (operator.wait?.kind === 'run') {
    const { dag } = operator.wait
    const message = `it has been waiting for ${waited} for the run ${task.attemptId} of the DAG ${dag}`
    return {
      reasons: [reason('waits_for_child', message, { since, dag, child_run_id: task.attemptId })],
      next: `that run finishes; see celeriac explain ${task.attemptId}`,
    }
  }
  const message = `it has looked ${counted(polls, 'time')} in ${waited}, and looks again ${due}${said}`
  return {
    reasons: [reason('waits_for_poll', message, { since, polls, next_poll_at: isoOf(until), note })],
    next: 'a poll finds what it is waiting for',
  }
}

function waitLimit({ operator, facts }: Subject, wait: TaskWait): Reason[] {
  const at = waitDeadlineOf(operator, wait)
  if (at === Infinity) return []
  const outcome = operator.onTimeout === 'skip' ? 'is skipped' : 'fails'
  const message = `it ${outcome} if it is still waiting at ${isoOf(at)}, in ${lasting(at - facts.now)}`
  return [reason('wait_limit', message, { deadline_at: isoOf(at), on_timeout: operator.onTimeout ?? 'fail' })]
}

function explainItems({ operator, facts }: Subject): Told {
  const items = listItems(facts.run.tasks, operator.ordinal)
  const open = items.filter(({ state }) => !isFinalTaskState(state))
  const active = open.filter(({ state }) => state !== 'pending')
  const held = open.length - active.length
  const limit = operator.forEach?.maxActive ?? null
  const message = `it is waiting for ${open.length} of ${counted(items.length, 'item')}, with ${active.length} under way`
  const reasons = [
    reason('waits_for_items', message, { total: items.length, open: open.length, active: active.length }),
  ]
  if (held > 0 && limit !== null)
    reasons.push(
      reason('items_held', `max_active is ${limit}, which holds back ${counted(held, 'item')}`, {
        held,
        limit,
      }),
    )
  const first = itemId(operator.id, (active[0] ?? open[0])?.item?.index ?? 0)
  return {
    reasons: [...reasons, ...failedItems({ operator, facts })],
    next: `its items finish; see celeriac explain ${facts.run.id} ${first}`,
  }
}

export function failedItems({ operator, facts }: Pick<Subject, 'operator' | 'facts'>): Reason[] {
  const ids = listItems(facts.run.tasks, operator.ordinal)
    .filter(({ state }) => state === 'failed')
    .map(({ item }) => itemId(operator.id, item?.index ?? 0))
  if (ids.length === 0) return []
  const message = `${counted(ids.length, 'item')} failed: ${listed(ids)}`
  return [reason('items_failed', message, { failed: ids.length, items: ids.slice(0, 20) })]
}

/** Items have no upstream operators: their `for_each` operator begins them. */
export function explainPendingItem({ task, facts }: Subject): Told | null {
  const whole = facts.run.plan.operators[task.item?.of ?? -1]
  if (whole === undefined) return null
  const limit = whole.forEach?.maxActive ?? null
  if (limit !== null && facts.run.tasks[whole.ordinal]?.state === 'waiting') {
    const message = `it is waiting for its turn: ${whole.id} has max_active ${limit}, and items begin in order`
    return {
      reasons: [reason('item_waits_for_turn', message, { operator: whole.id, limit })],
      next: 'earlier items finish',
    }
  }
  return {
    reasons: [reason('item_waits_for_operator', `it begins when ${whole.id} does`, { operator: whole.id })],
    next: `${whole.id} begins; see celeriac explain ${facts.run.id} ${whole.id}`,
  }
}
