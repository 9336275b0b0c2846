import type { OperatorTaskView } from '@celeriac/contracts/http'
import { useVirtualizer } from '@tanstack/react-virtual'
import { ArrowDownToLine, ChevronDown, ChevronUp, Download, WrapText } from 'lucide-react'
import { useCallback, useEffect, useMemo, useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useChange } from '../../api/queries.ts'
import { useSearchState } from '../../app/search.ts'
import { Button, IconButton } from '../../ui/button.tsx'
import { CopyButton } from '../../ui/copy-button.tsx'
import { saveText } from '../../ui/copy-text.ts'
import { Fault } from '../../ui/fault.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { listAttempts } from '../run-changes.ts'
import { findLines, logAsText } from './log-lines.ts'
import { LogRow } from './log-row.tsx'
import styles from './log.module.css'
import { rowHeight, useFollowing } from './use-following.ts'
import { readWholeLog, useLog } from './use-log.ts'

const all = 'all'
const latest = 'latest'

export interface LogViewProps {
  readonly run: string
  readonly operator: OperatorTaskView
}

/** Stays at the end while the end is in view; whoever scrolls up or marks text is left in peace. Only visible lines exist. */
export function LogView({ run, operator }: LogViewProps) {
  const { t } = useTranslation(['runs', 'common'])
  const { number, zone } = useFormats()
  const [attempt, setAttempt] = useSearchState<string>('attempt', latest)
  const [line, setLine] = useSearchState<string>('line', '')
  const [wanted, setWanted] = useState('')
  const [doesWrap, setWrap] = useState(false)
  // As text, so that the log is not read again whenever the operator's state changes.
  const listed = listAttempts(operator).join()
  const attempts = useMemo(() => {
    const known = listed === '' ? [] : listed.split(',').map(Number)
    return attempt === all ? known : attempt === latest ? known.slice(-1) : [Number(attempt)]
  }, [attempt, listed])
  const [isAskedFor, setAskedFor] = useState(false)
  // A search and a line's number are about the whole log.
  const wantsWhole = isAskedFor || wanted !== '' || line !== ''
  const { lines, isComplete, isTail, isMissing, error } = useLog(run, operator.id, attempts, wantsWhole)
  const download = useChange<void, void>(async () => {
    const whole = await Promise.all(attempts.map((each) => readWholeLog(run, operator.id, each)))
    saveText(`${operator.id}-${attempts.join('-')}.log`, logAsText(whole.flat()))
  })
  const found = useMemo(() => findLines(lines, wanted), [lines, wanted])

  const frame = useRef<HTMLDivElement>(null)
  // It is not memoized, as the rule warns: lines are to be drawn anew whenever it moves.
  // oxlint-disable-next-line react/incompatible-library
  const rows = useVirtualizer({
    count: lines.length,
    getScrollElement: () => frame.current,
    estimateSize: () => rowHeight,
    overscan: 12,
  })
  const { isFollowing, follow, stop } = useFollowing(frame, line === '')
  const toEnd = useCallback(() => {
    if (lines.length > 0) rows.scrollToIndex(lines.length - 1, { align: 'end' })
  }, [lines.length, rows])
  useEffect(() => {
    if (isFollowing) toEnd()
  }, [isFollowing, toEnd, doesWrap])
  useEffect(() => rows.measure(), [doesWrap, rows])

  const goTo = (target: number): void => {
    stop()
    setLine(String(target))
    rows.scrollToIndex(target - 1, { align: 'center' })
  }
  /** A line that the address names is shown as soon as it is there. */
  const hasGone = useRef(false)
  useEffect(() => {
    const target = Number(line)
    if (hasGone.current || line === '' || lines.length < target) return
    hasGone.current = true
    rows.scrollToIndex(target - 1, { align: 'center' })
  }, [line, lines.length, rows])

  const place = found.indexOf(Number(line))
  const step = (by: 1 | -1): void => {
    if (found.length === 0) return
    const from = place === -1 && by === -1 ? 0 : place
    const target = found[(from + by + found.length) % found.length]
    if (target !== undefined) goTo(target)
  }
  if (operator.attempt === 0) return <p>{t('log.notStarted')}</p>
  return (
    <div className={styles['log']}>
      <div className={styles['tools']}>
        {operator.attempt > 1 && (
          <Select
            label={t('common:column.attempt')}
            isLabelHidden
            value={attempt}
            onChange={setAttempt}
            choices={[
              { value: latest, label: t('log.latest') },
              { value: all, label: t('log.all') },
              ...operator.attempts.map(({ attempt: each }) => ({
                value: String(each),
                label: t('log.attempt', { attempt: each }),
              })),
            ]}
          />
        )}
        <input
          type="search"
          className={styles['search']}
          aria-label={t('log.search')}
          placeholder={t('log.search')}
          value={wanted}
          onChange={({ target }) => setWanted(target.value)}
          onKeyDown={({ key, shiftKey }) => key === 'Enter' && step(shiftKey ? -1 : 1)}
        />
        {wanted !== '' && (
          <>
            <span role="status">
              {place === -1 ? number(found.length) : `${number(place + 1)} / ${number(found.length)}`}
            </span>
            <IconButton icon={ChevronUp} label={t('log.previous')} onPress={() => step(-1)} />
            <IconButton icon={ChevronDown} label={t('log.next')} onPress={() => step(1)} />
          </>
        )}
        <span className={styles['space']} />
        <IconButton
          icon={WrapText}
          label={t('log.wrap')}
          isOn={doesWrap}
          onPress={() => setWrap(!doesWrap)}
        />
        <CopyButton
          label={t(isTail ? 'log.copyShown' : 'log.copy')}
          text={() => lines.map(({ text }) => text).join('\n')}
        />
        <IconButton
          icon={Download}
          label={t('log.download')}
          isDisabled={download.isPending}
          onPress={() => download.mutate()}
        />
      </div>
      <Fault error={error ?? download.error} />
      {isTail && <Button onPress={() => setAskedFor(true)}>{t('log.whole')}</Button>}
      <div
        ref={frame}
        className={styles['frame']}
        data-wrap={doesWrap || undefined}
        role="log"
        aria-live="off"
        aria-label={t('log.label', { operator: operator.id })}
        tabIndex={0}
      >
        {isComplete && lines.length === 0 && (
          <p className={styles['empty']}>{t(isMissing ? 'log.missing' : 'log.empty')}</p>
        )}
        <div className={styles['lines']} style={{ height: rows.getTotalSize() }}>
          {rows.getVirtualItems().map(({ index, start, key }) => {
            const shown = lines[index]
            return shown === undefined ? null : (
              <LogRow
                key={key}
                ref={doesWrap ? rows.measureElement : undefined}
                line={shown}
                top={start}
                wanted={wanted}
                isChosen={line === String(shown.number)}
                hasAttempt={attempts.length > 1 && lines[index - 1]?.attempt !== shown.attempt}
                onChoose={isTail ? null : () => goTo(shown.number)}
              />
            )
          })}
        </div>
      </div>
      {!isFollowing && lines.length > 0 && (
        <div className={styles['back']}>
          <Button
            icon={ArrowDownToLine}
            onPress={() => {
              setLine('')
              follow()
              toEnd()
            }}
          >
            {t('log.toEnd')}
          </Button>
        </div>
      )}
      <small className="muted" role="status">
        {t(isTail ? 'log.lastLines' : 'log.lines', { count: lines.length, shown: number(lines.length) })}
        {' · '}
        {isComplete ? t('log.complete') : isFollowing ? t('log.following') : t('log.goesOn')}
        {' · '}
        {zone}
      </small>
    </div>
  )
}
