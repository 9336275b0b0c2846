import type { TaskCallView } from '@celeriac/contracts/http'
import { useInfiniteQuery } from '@tanstack/react-query'
import { ArrowDown, CornerDownRight, Layers } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { callLook, CallState, unfinishedStates, type Call } from '../../calls/call-state.tsx'
import { CallLink, RunTime } from '../../calls/call-table.tsx'
import { Tag } from '../../ui/tag.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded, More } from '../../ui/loaded.tsx'
import { useNow } from '../../ui/now.ts'
import { Card } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './task.module.css'
import { beginOf, buildTree, mayChange, type TreeRow } from './workflow-tree.ts'

const deepestIndent = 8

export function Workflow({ call }: { readonly call: TaskCallView }) {
  const { t } = useTranslation('tasks')
  // If a canvas begins with a group, each of its members is a root of its own.
  const group = call.root_group_id ?? null
  const scope = group === null ? { root_id: call.root_id ?? call.id } : { group_id: group }
  const pages = useInfiniteQuery({
    queryKey: ['/api/v1/task-calls', scope, 'workflow'],
    queryFn: ({ pageParam: cursor, signal }) =>
      api.listTaskCalls({ ...scope, limit: 200, cursor }, { signal }),
    initialPageParam: undefined as string | undefined,
    getNextPageParam: ({ next_cursor: cursor }) => cursor,
    refetchInterval: ({ state: { data } }) =>
      data?.pages.some(({ items }) => items.some(mayChange)) === true ? 3_000 * data.pages.length : false,
  })
  return (
    <Card title={t('workflow.title')}>
      <Loaded from={pages}>
        {(data) => {
          const listed = [...data.pages.flatMap(({ items }) => items), call]
          const calls = [...new Map(listed.map((each) => [each.id, each])).values()]
          return (
            <>
              <Tree calls={calls} current={call.id} />
              {pages.hasNextPage && <p role="status">{t('workflow.cut', { number: calls.length })}</p>}
              <More of={pages} isCompact />
              <p className="hint">{t('workflow.note')}</p>
            </>
          )
        }}
      </Loaded>
    </Card>
  )
}

function Tree({ calls, current }: { readonly calls: readonly Call[]; readonly current: string }) {
  const { t } = useTranslation('tasks')
  const { duration } = useFormats()
  const now = useNow(calls.some(({ state }) => unfinishedStates.includes(state)))
  const endOf = (call: Call): number =>
    unfinishedStates.includes(call.state) ? now : Date.parse(call.finished_at ?? call.changed_at)
  const from = Math.min(...calls.map(beginOf))
  const span = Math.max(1, Math.max(...calls.map(endOf)) - from)
  const place = (begin: number, end: number) => ({
    insetInlineStart: `${(100 * (begin - from)) / span}%`,
    width: `${(100 * Math.max(0, end - begin)) / span}%`,
  })
  const timeline = (call: Call) => {
    const startedAt = call.started_at === null ? null : Date.parse(call.started_at)
    return (
      <div className={styles['track']} data-tone={callLook[call.state].tone} aria-hidden>
        <span data-waiting style={place(beginOf(call), startedAt ?? endOf(call))} />
        {startedAt !== null && <span style={place(startedAt, endOf(call))} />}
      </div>
    )
  }
  const names = new Map(calls.map(({ id, name }) => [id, name ?? id]))
  const label = (row: TreeRow) => {
    const Icon = 'members' in row ? Layers : row.isNext ? ArrowDown : row.depth > 0 ? CornerDownRight : null
    const parent = 'call' in row ? names.get(row.call.parent_id ?? '') : undefined
    return (
      <div className={styles['node']} style={{ paddingInlineStart: 18 * Math.min(row.depth, deepestIndent) }}>
        {Icon !== null && <Icon size={14} aria-hidden />}
        {'members' in row ? (
          <span className="muted">{t('workflow.group', { number: row.members.length })}</span>
        ) : (
          <>
            {row.key === current ? (
              <strong aria-current>{names.get(current)}</strong>
            ) : (
              <CallLink call={row.call} />
            )}
            {parent !== undefined && <span className="unseen">{t('workflow.sentBy', { name: parent })}</span>}
            {row.call.retry_of !== null && <Tag>{t('workflow.retry')}</Tag>}
            <code className="muted ellipsis">{row.call.args?.replace(/^(?:\(\)|\[\])$/, '')}</code>
          </>
        )}
      </div>
    )
  }
  return (
    <div className={styles['rows']}>
      <Table<TreeRow>
        label={t('workflow.title')}
        rows={buildTree(calls)}
        keyOf={({ key }) => key}
        isSelected={({ key }) => key === current}
        columns={[
          { title: t('field.call'), isCut: true, cell: label },
          {
            title: t('field.state'),
            width: '1%',
            cell: (row) => 'call' in row && <CallState state={row.call.state} />,
          },
          {
            title: t('field.took'),
            width: '1%',
            align: 'end',
            isOptional: true,
            cell: (row) => 'call' in row && <RunTime call={row.call} />,
          },
          {
            title: t('workflow.timeline', { span: duration(span) }),
            width: '38%',
            isOptional: true,
            cell: (row) => 'call' in row && timeline(row.call),
          },
        ]}
      />
    </div>
  )
}
