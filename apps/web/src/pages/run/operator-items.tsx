import type { ItemCountsView, OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { itemId } from '@celeriac/core'
import { ChevronFirst, ChevronLeft, ChevronRight } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { RunAgainButton } from '../../run/again/run-again-button.tsx'
import { useRunPart } from '../../run/live-run.ts'
import { valueText } from '../../run/parameters.ts'
import { countFinal, isFinalRun, type OperatorState } from '../../run/run-changes.ts'
import { StateCounts, statesByUrgency } from '../../run/state-counts.tsx'
import { IconButton } from '../../ui/button.tsx'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { State } from '../../ui/state.tsx'
import { Table } from '../../ui/table.tsx'
import { RunLink, StatusLine } from './operator-wait.tsx'
import styles from './run.module.css'

/** The place in the list. It is kept outside of the list, so that it survives a visit to an item. */
export interface ItemPage {
  readonly state: OperatorState | 'all'
  /** The cursor of each page after the first, up to the one that is shown. */
  readonly cursors: readonly string[]
}
export const firstItemPage: ItemPage = { state: 'all', cursors: [] }

export interface OperatorItemsProps {
  readonly run: RunView
  readonly operatorId: string
  readonly items: ItemCountsView
  readonly page: ItemPage
  readonly onPage: (page: ItemPage) => void
  readonly choose: (id: string) => void
}

const limit = 50

/** The items of a `for_each`. Only one page is read and drawn, however long the list is. */
export function OperatorItems({ run, operatorId, items, page, onPage, choose }: OperatorItemsProps) {
  const { t } = useTranslation(['runs', 'common', 'table'])
  const { number } = useFormats()
  const { state, cursors } = page
  const { total, counts, max_active: maxActive } = items
  const query = { limit, cursor: cursors.at(-1), state: state === 'all' ? undefined : state }
  const listed = useRunPart(run, requests.listItems(run.id, operatorId, query), total === null)
  if (total === null) return <p>{t('items.notKnown')}</p>
  const next = listed.isPlaceholderData ? null : (listed.data?.next_cursor ?? null)
  const done = countFinal(counts)
  const turn = (to: readonly string[]) => () => onPage({ state, cursors: to })
  return (
    <div className={styles['section']}>
      <label>
        {t('items.progress', { done, total })}
        {maxActive !== null && ` · ${t('items.maxActive', { most: number(maxActive) })}`}
        <progress value={done} max={Math.max(1, total)} style={{ width: '100%' }} />
      </label>
      <StateCounts counts={counts} />
      <div className={styles['itemTools']}>
        <Select<ItemPage['state']>
          label={t('items.filter')}
          isLabelHidden
          value={state}
          onChange={(chosen) => onPage({ state: chosen, cursors: [] })}
          choices={[
            { value: 'all', label: t('items.all') },
            ...statesByUrgency
              .filter((each) => each === state || (counts[each] ?? 0) > 0)
              .map((each) => ({
                value: each,
                label: t(`common:state.${each}`),
                detail: number(counts[each] ?? 0),
              })),
          ]}
        />
        {total > limit && <GoToItem total={total} onChoose={(index) => choose(itemId(operatorId, index))} />}
        <IconButton
          icon={ChevronFirst}
          label={t('table:page.first')}
          isDisabled={cursors.length === 0}
          onPress={turn([])}
        />
        <IconButton
          icon={ChevronLeft}
          label={t('table:page.previous')}
          isDisabled={cursors.length === 0}
          onPress={turn(cursors.slice(0, -1))}
        />
        <IconButton
          icon={ChevronRight}
          label={t('table:page.next')}
          isDisabled={next === null}
          onPress={turn(next === null ? cursors : [...cursors, next])}
        />
      </div>
      <Loaded from={listed}>{(loaded) => <ItemTable run={run} rows={loaded.items} choose={choose} />}</Loaded>
    </div>
  )
}

function GoToItem({
  total,
  onChoose,
}: {
  readonly total: number
  readonly onChoose: (index: number) => void
}) {
  const { t } = useTranslation('runs')
  const [typed, setTyped] = useState('')
  const label = t('items.goTo', { last: total - 1 })
  const isItem = /^\d+$/.test(typed) && Number(typed) < total
  return (
    <input
      className="text-box"
      inputMode="numeric"
      aria-label={label}
      aria-invalid={typed !== '' && !isItem}
      placeholder={label}
      value={typed}
      onChange={({ target }) => setTyped(target.value.trim())}
      onKeyDown={({ key }) => key === 'Enter' && isItem && onChoose(Number(typed))}
    />
  )
}

interface ItemTableProps extends Pick<OperatorItemsProps, 'run' | 'choose'> {
  readonly rows: readonly OperatorTaskView[]
}

function ItemTable({ run, rows, choose }: ItemTableProps) {
  const { t } = useTranslation('runs')
  const whyNot = isFinalRun(run.state) ? null : t('items.runIsOpen')
  return (
    <div>
      <Table
        label={t('panel.items')}
        rows={rows}
        keyOf={({ id }) => id}
        empty={t('items.none')}
        columns={[
          {
            title: t('items.item'),
            cell: ({ id, item }) => (
              <>
                <button type="button" className={styles['itemName']} onClick={() => choose(id)}>
                  {id}
                </button>
                <span className={styles['sub']}>{valueText(item?.value).slice(0, 120)}</span>
              </>
            ),
          },
          { title: t('column.state'), width: '110px', cell: ({ state }) => <State state={state} /> },
          {
            title: t('column.says'),
            cell: (item) => (
              <>
                <StatusLine operator={item} />{' '}
                {item.child_run_id !== undefined && <RunLink run={item.child_run_id} />}
              </>
            ),
          },
          {
            title: <span className="unseen">{t('act.again')}</span>,
            width: '44px',
            cell: ({ id }) => (
              <RunAgainButton
                look="icon"
                runId={run.id}
                operator={id}
                label={t('items.rerun', { id })}
                whyNot={whyNot}
              />
            ),
          },
        ]}
      />
    </div>
  )
}
