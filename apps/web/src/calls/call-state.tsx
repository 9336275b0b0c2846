import type { TaskCallSummaryView } from '@celeriac/contracts/http'
import { Ban, EyeOff, Hourglass, Replace, Undo2, type LucideIcon } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import styles from '../ui/state.module.css'
import { stateLook, type Tone } from '../ui/state.tsx'

export type Call = TaskCallSummaryView

export const callLook: Readonly<Record<Call['state'], { readonly tone: Tone; readonly icon: LucideIcon }>> = {
  failed: stateLook.failed,
  succeeded: stateLook.succeeded,
  running: stateLook.running,
  waiting: { tone: 'idle', icon: Hourglass },
  retrying: stateLook.retry_wait,
  revoked: { tone: 'idle', icon: Ban },
  rejected: { tone: 'bad', icon: Undo2 },
  replaced: { tone: 'busy', icon: Replace },
  ignored: { tone: 'idle', icon: EyeOff },
}

export const callStates = Object.keys(callLook) as readonly Call['state'][]
export const unfinishedStates: readonly Call['state'][] = ['waiting', 'running', 'retrying', 'replaced']
/** Only these calls keep their message. */
export const retryableStates: readonly Call['state'][] = ['failed', 'rejected', 'revoked']

export function CallState({ state, label }: { readonly state: Call['state']; readonly label?: string }) {
  const { t } = useTranslation('tasks')
  const { tone, icon: Icon } = callLook[state]
  return (
    <span className={styles['state']} data-tone={tone}>
      <Icon size={14} aria-hidden className={state === 'running' ? styles['turning'] : undefined} />
      <span data-word>{label ?? t(`state.${state}`)}</span>
    </span>
  )
}

/** Translates a reason code of the server. Codes of a newer server fall back to its own text. */
export function useReasonText(
  group: 'ended' | 'refusal',
): (code: string, otherwise?: string | null) => string {
  const { t } = useTranslation('tasks')
  return (code, otherwise) => t(`${group}.${code}` as 'ended.poison', { defaultValue: otherwise ?? code })
}
