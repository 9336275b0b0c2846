/**
 * Reads who is told of a DAG's runs. A fault here is a warning, because it does not change what runs. No message repeats
 * a value that is not a name: it may be an address with a secret in it.
 */
import {
  invalidTarget,
  notificationEvents,
  targetNamePattern,
  type NotificationEvent,
  type NotificationRules,
} from '@celeriac/core'
import { checkKeys, type KnownKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import { parseDurationMs } from '../../values/duration.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { usualDuration } from '../../values/spelled-duration.ts'
import type { YamlNode } from '../yaml/yaml-tree.ts'

const notifyKeys: KnownKeys = {
  used: [...notificationEvents.map((event) => `on_${event}`), 'deadline'],
}
const mostTargets = 20
const yearMs = 365 * 86_400_000

export const deadlineRule = 'must be a duration from 1s to 365d, such as 2h'

/** Returns null for what breaks {@link deadlineRule}. */
export function parseDeadlineMs(value: unknown): number | null {
  const ms = parseDurationMs(usualDuration(value))
  return ms !== null && ms >= 1_000 && ms <= yearMs ? ms : null
}

/** `known` lists the targets of the installation. Only a scheduler knows them. */
export function readNotify(
  root: YamlNode,
  known: readonly string[] | undefined,
  problems: ProblemList,
): NotificationRules | null {
  const node = root.kind === 'mapping' ? root.entries.get('notify')?.node : undefined
  if (node === undefined || node.value === null) return null
  const path = ['notify']
  if (node.kind !== 'mapping') {
    warn(problems, path, 'notify is ignored: it must be a mapping, such as { on_failure: [team] }')
    return { failure: [invalidTarget], success: [], deadline: [], deadlineMs: null }
  }
  checkKeys(node, path, notifyKeys, problems)
  const valueOf = (key: string): unknown => node.entries.get(key)?.node.value ?? null
  const targetsOf = (event: NotificationEvent): string[] =>
    readTargets(valueOf(`on_${event}`) ?? [], [...path, `on_${event}`], known, problems)
  const isMisspelt = [...node.entries.keys()].some(
    (key) => !key.startsWith('x-') && !notifyKeys.used.includes(key),
  )
  const failure = isMisspelt && valueOf('on_failure') === null ? [invalidTarget] : targetsOf('failure')
  const deadlineMs = parseDeadlineMs(valueOf('deadline'))
  if (deadlineMs === null && valueOf('deadline') !== null)
    warn(problems, [...path, 'deadline'], `deadline is ignored: it ${deadlineRule}`)
  const deadline = valueOf('on_deadline') === null ? failure : targetsOf('deadline')
  const doubt = targetsOf('doubt')
  return { failure, success: targetsOf('success'), deadline, deadlineMs, ...(doubt.length > 0 && { doubt }) }
}

export function readTargets(
  value: unknown,
  path: DocumentPath,
  known: readonly string[] | undefined,
  problems: ProblemList,
): string[] {
  const given: readonly unknown[] = Array.isArray(value) ? value : [value]
  if (given.length > mostTargets) warn(problems, path, `only the first ${mostTargets} targets are notified`)
  return given.slice(0, mostTargets).flatMap((name, index) => {
    const place = Array.isArray(value) ? [...path, index] : path
    if (typeof name !== 'string' || !targetNamePattern.test(name)) {
      warn(
        problems,
        place,
        'this is ignored: write the name of a target (celeriac notifications targets lists them)',
      )
      return [invalidTarget]
    }
    if (known !== undefined && !known.includes(name)) {
      const message = `there is no target ${name}; nobody is notified until an administrator sets it up`
      warn(problems, place, message, problems.nearest(name, known))
    }
    return [name]
  })
}

function warn(problems: ProblemList, path: DocumentPath, message: string, suggestion?: string): void {
  problems.add({ code: 'unusable_notification', message, path, suggestion })
}
