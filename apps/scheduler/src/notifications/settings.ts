import type { NotificationEvent, NotificationRules } from '@celeriac/core'
import { deadlineRule, parseDeadlineMs } from '@celeriac/dag'
import { optionalSetting, urlSetting, type ConfigOf } from '@celeriac/runtime'
import { z } from 'zod'
import { targetsSetting } from './targets.ts'

export const notificationSettings = {
  notifyTargets: optionalSetting({
    type: targetsSetting(),
    env: 'CELERIAC_NOTIFY_TARGETS',
    secret: true,
    description:
      'Notification targets, as JSON of the form {"name": {"kind", …}}. Kinds: webhook, email, task. Use the same value for all schedulers. Default: none.',
  }),
  notifyDeadline: optionalSetting({
    type: z.coerce.string().refine((text) => parseDeadlineMs(text) !== null, { error: deadlineRule }),
    env: 'CELERIAC_NOTIFY_DEADLINE',
    description:
      'How long a run may take before it is reported as late, unless its document sets a deadline; default: no limit.',
  }),
  publicUrl: optionalSetting({
    type: urlSetting(['https', 'http']),
    env: 'CELERIAC_PUBLIC_URL',
    description:
      "The console's public URL, for single sign-on and for links in notifications; default: no links.",
  }),
} as const

export type NotificationSettings = Partial<ConfigOf<typeof notificationSettings>>

/** Returns the rules for all DAGs, or null if the settings make none. */
export function defaultRulesOf({
  notifyTargets,
  notifyDeadline,
}: NotificationSettings): NotificationRules | null {
  const listening = Object.entries(notifyTargets ?? {}).filter(([, { on }]) => on.length > 0)
  const deadlineMs = parseDeadlineMs(notifyDeadline)
  if (listening.length === 0 && deadlineMs === null) return null
  const namesOn = (event: NotificationEvent): string[] =>
    listening.flatMap(([name, { on }]) => (on.includes(event) ? [name] : [])).toSorted()
  return {
    failure: namesOn('failure'),
    success: namesOn('success'),
    deadline: namesOn('deadline'),
    ...(namesOn('doubt').length > 0 && { doubt: namesOn('doubt') }),
    deadlineMs,
  }
}
