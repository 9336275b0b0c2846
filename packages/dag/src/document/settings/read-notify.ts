/** Reads who is notified of a DAG's runs. No message repeats a value that is not a name: it may be an address with a secret in it. */
import {
  notificationEvents,
  targetNamePattern,
  type NotificationEvent,
  type NotificationRules,
} from '@celeriac/core'
import { isMisspelling } from '../../names/nearest-name.ts'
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
    refuse(problems, path, 'notify must be a mapping, such as { on_failure: [team] }')
    return null
  }
  checkKeys(node, path, notifyKeys, problems)
  const valueOf = (key: string): unknown => node.entries.get(key)?.node.value ?? null
  const targetsOf = (event: NotificationEvent): string[] =>
    readTargets(valueOf(`on_${event}`) ?? [], [...path, `on_${event}`], known, problems)
  const failure = targetsOf('failure')
  const deadlineMs = parseDeadlineMs(valueOf('deadline'))
  if (deadlineMs === null && valueOf('deadline') !== null)
    refuse(problems, [...path, 'deadline'], `deadline ${deadlineRule}`)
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
  if (given.length > mostTargets) refuse(problems, path, `name at most ${mostTargets} targets`)
  return given.slice(0, mostTargets).flatMap((name, index) => {
    const place = Array.isArray(value) ? [...path, index] : path
    if (typeof name !== 'string' || !targetNamePattern.test(name)) {
      refuse(problems, place, 'write the name of a target; celeriac notifications targets lists them')
      return []
    }
    if (known === undefined || known.includes(name)) return [name]
    const suggestion = problems.nearest(name, known)
    if (suggestion !== undefined && isMisspelling(name, suggestion))
      refuse(
        problems,
        place,
        `there is no target ${name}; did you mean ${suggestion}? Otherwise have an administrator set it up`,
        suggestion,
      )
    else {
      // The same document must also run where its targets are not set up, as on a laptop.
      const message = `there is no target ${name}; nobody is notified until an administrator sets it up`
      problems.add({ code: 'unusable_notification', message, path: place, suggestion })
    }
    return [name]
  })
}

function refuse(problems: ProblemList, path: DocumentPath, message: string, suggestion?: string): void {
  problems.add({ code: 'invalid_value', message, path, suggestion })
}
