import { ArrowUp, Ban, Pause, Play, RotateCw } from 'lucide-react'
import { useEffect, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useWhyNot } from '../api/session.ts'
import { Button, IconButton } from '../ui/button.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { useFormats } from '../ui/format.tsx'
import { Row, Stack } from '../ui/page.tsx'
import { resolveFilter, type CallFilter } from './call-filter.ts'
import { retryableStates, unfinishedStates } from './call-state.tsx'
import { CallTable } from './call-table.tsx'
import { RecentChanges } from './recent-changes.tsx'
import styles from './calls.module.css'
import { ChangeCallsDialog } from './change-calls-dialog.tsx'
import type { CallChange } from './change-calls.ts'
import { isHistoryOff, useLiveCalls } from './use-live-calls.ts'

export interface CallListProps {
  readonly label: string
  readonly filter: CallFilter
  /** Shown if no call matches. */
  readonly empty?: ReactNode
}

/** The live list of the calls that match a filter, with retry and revoke. A new filter resets the selection. */
export const CallList = (props: CallListProps) => <LiveList key={JSON.stringify(props.filter)} {...props} />

function LiveList({ label, filter, empty }: CallListProps) {
  const { t } = useTranslation(['tasks', 'common'])
  const { short } = useFormats()
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set())
  const [change, setChange] = useState<CallChange | null>(null)
  const [isPaused, setPaused] = useState(false)
  const [isPointedAt, setPointedAt] = useState(false)
  const [hasFocus, setFocus] = useState(false)
  const [toolbar, setToolbar] = useState<HTMLElement | null>(null)
  const isScrolled = useIsScrolledPast(toolbar)
  const isHeld = selected.size > 0 || isPointedAt || hasFocus || isScrolled
  const calls = useLiveCalls(filter, { isHeld, isPaused })
  const { head, rows, older } = calls
  const showLatest = (): void => {
    setSelected(new Set())
    void calls.showLatest()
  }

  if (isHistoryOff(head.error)) return <Note tone="warn">{t('historyOff')}</Note>
  const fault = <Fault error={head.error} onRetry={() => void head.refetch()} />
  if (head.data === undefined) return head.error ? fault : <p role="status">{t('common:loading')}</p>
  const status = isPaused || head.error !== null ? 'asOf' : calls.isHolding ? 'held' : 'live'
  return (
    <Stack>
      {fault}
      <RecentChanges />
      <div className={styles['toolbar']} ref={setToolbar}>
        <IconButton
          icon={isPaused ? Play : Pause}
          label={t(isPaused ? 'list.resume' : 'list.pause')}
          onPress={() => {
            setPaused(!isPaused)
            if (isPaused) showLatest()
          }}
        />
        <span className={styles['status']} data-status={status}>
          {t(`list.${status}`, { time: short(new Date(head.dataUpdatedAt).toISOString()) })}
        </span>
        {calls.newer > 0 && (
          <Button look="quiet" icon={ArrowUp} onPress={showLatest}>
            {t('list.newer', { number: `${calls.newer}${calls.mayHaveMoreNewer ? '+' : ''}` })}
          </Button>
        )}
        {rows.length > 0 && <ChangeButtons filter={filter} selected={selected} onPress={setChange} />}
      </div>
      {head.data.is_sampled === true && <p className="hint">{t('list.sampled')}</p>}
      {rows.length === 0 ? (
        <div className={styles['empty']}>{empty ?? t('list.noMatch')}</div>
      ) : (
        <div
          onPointerMove={() => setPointedAt(true)}
          onPointerLeave={() => setPointedAt(false)}
          onFocus={({ target }) => setFocus(target.matches(':focus-visible'))}
          onBlur={() => setFocus(false)}
        >
          <CallTable
            label={label}
            calls={rows}
            filter={filter}
            selection={{ keys: selected, onChange: setSelected }}
          />
        </div>
      )}
      <Fault error={older.error} />
      {calls.hasOlder && (
        <Row>
          <Button onPress={calls.showOlder}>{t(older.isFetching ? 'common:loading' : 'list.older')}</Button>
        </Row>
      )}
      {change !== null && (
        <ChangeCallsDialog
          change={change}
          onClose={(hasChanged) => {
            setChange(null)
            if (hasChanged) showLatest()
          }}
        />
      )}
    </Stack>
  )
}

function useIsScrolledPast(element: HTMLElement | null): boolean {
  const [isPast, setPast] = useState(false)
  useEffect(() => {
    if (element === null) return
    const observer = new IntersectionObserver((entries) => {
      for (const { isIntersecting, boundingClientRect: box } of entries)
        setPast(!isIntersecting && box.top < window.innerHeight / 2)
    })
    observer.observe(element)
    return () => observer.disconnect()
  }, [element])
  return isPast
}

interface ChangeButtonsProps {
  readonly filter: CallFilter
  readonly selected: ReadonlySet<string>
  readonly onPress: (change: CallChange) => void
}

/** Without a selection, they act on every matching call whose state allows it. */
function ChangeButtons({ filter, selected, onPress }: ChangeButtonsProps) {
  const { t } = useTranslation('tasks')
  const whyNot = useWhyNot('editor')
  const button = (action: CallChange['action']) => {
    const allowed = action === 'retry' ? retryableStates : unfinishedStates
    const state = resolveFilter(filter).state?.filter((each) => allowed.includes(each))
    const isSelection = selected.size > 0
    const start = (): void =>
      onPress(
        isSelection
          ? { action, ids: [...selected] }
          : { action, filter: { ...resolveFilter(filter), state } },
      )
    return (
      <Button
        icon={action === 'retry' ? RotateCw : Ban}
        whyNot={whyNot ?? (!isSelection && state?.length === 0 ? t(`${action}.wrongStates`) : null)}
        onPress={start}
      >
        {isSelection ? t(`${action}.selected`, { count: selected.size }) : t(`${action}.matching`)}
      </Button>
    )
  }
  return (
    <div className={styles['changes']}>
      {button('retry')}
      {button('revoke')}
    </div>
  )
}
