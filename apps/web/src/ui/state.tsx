import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import {
  Ban,
  CheckCircle2,
  CircleDashed,
  Clock,
  CornerDownRight,
  Hourglass,
  LoaderCircle,
  PauseCircle,
  RotateCw,
  SkipForward,
  XCircle,
  type LucideIcon,
} from 'lucide-react'
import { useTranslation } from 'react-i18next'
import styles from './state.module.css'

export type AnyState = OperatorTaskView['state'] | RunView['state']
export type Tone = 'good' | 'bad' | 'warn' | 'busy' | 'wait' | 'idle'

/** No state by colour alone: each has its sign, and its word beside it or as its name. */
export const stateLook: Readonly<Record<AnyState, { readonly tone: Tone; readonly icon: LucideIcon }>> = {
  pending: { tone: 'idle', icon: CircleDashed },
  ready: { tone: 'idle', icon: Clock },
  queued: { tone: 'idle', icon: Hourglass },
  running: { tone: 'busy', icon: LoaderCircle },
  waiting: { tone: 'wait', icon: PauseCircle },
  cancelling: { tone: 'warn', icon: Ban },
  retry_wait: { tone: 'warn', icon: RotateCw },
  succeeded: { tone: 'good', icon: CheckCircle2 },
  failed: { tone: 'bad', icon: XCircle },
  upstream_failed: { tone: 'bad', icon: CornerDownRight },
  cancelled: { tone: 'idle', icon: Ban },
  skipped: { tone: 'idle', icon: SkipForward },
}

export function State({ state, isShort = false }: { readonly state: AnyState; readonly isShort?: boolean }) {
  const { t } = useTranslation()
  const { tone, icon: Icon } = stateLook[state]
  const word = t(`state.${state}`)
  return (
    <span className={styles['state']} data-tone={tone} title={isShort ? word : undefined}>
      <Icon size={14} aria-hidden className={state === 'running' ? styles['turning'] : undefined} />
      {isShort ? <span className="unseen">{word}</span> : word}
    </span>
  )
}
