import type { ModelView } from '@celeriac/contracts/http'
import {
  compareSignatures,
  hasMixedLabels,
  isMoreBetter,
  measuredLabel,
  type SignatureChange,
} from '@celeriac/core'
import { useQuery } from '@tanstack/react-query'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { readQuery } from '../../api/queries.ts'
import { haveSameRows } from '../../models/model-lines.ts'
import { Tag } from '../../ui/tag.tsx'
import { isKnownMeasure, measuresOf } from '../../report/measures.ts'
import { PositiveLabel } from '../../report/positive-label.tsx'
import { Warnings } from '../../run/warnings.tsx'
import { Note } from '../../ui/fault.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

export interface Move {
  readonly name: string
  /** The version that the callers have now. Undefined if there is none. */
  readonly from: number | undefined
  readonly to: number | undefined
}

const isMove = ({ from, to }: Move): boolean => from !== undefined && to !== undefined && from !== to

/** Not `useRead`: its placeholder would compare the version that was chosen before. */
function useVersions(move: Move) {
  const enabled = isMove(move)
  const before = useQuery({ ...readQuery(requests.getModelVersion(move.name, move.from ?? 0)), enabled })
  const after = useQuery({ ...readQuery(requests.getModelVersion(move.name, move.to ?? 0)), enabled })
  return { before, after }
}

/** Whether the comparison is still loading. A change is not confirmed before its warnings can be seen. */
export function useIsComparing(move: Move): boolean {
  const { before, after } = useVersions(move)
  return before.isLoading || after.isLoading
}

/** What changes for callers when their requests go to another version. */
export function VersionDiff(move: Move) {
  const { before, after } = useVersions(move)
  if (!isMove(move)) return null
  return (
    <Loaded from={before}>
      {(old) => (
        <Loaded from={after}>
          {(next) => (
            <Stack>
              <Warnings warnings={next.against_serving && [next.against_serving]} />
              <SignatureDiff before={old} after={next} />
              <MetricsDiff before={old} after={next} />
            </Stack>
          )}
        </Loaded>
      )}
    </Loaded>
  )
}

interface Pair {
  readonly before: ModelView
  readonly after: ModelView
}

function SignatureDiff({ before, after }: Pair) {
  const { t } = useTranslation('models')
  const changes = compareSignatures(before.signature, after.signature)
  const versions = { from: before.version, to: after.version }
  if (changes === null) return <Note tone="warn">{t('diff.unknown')}</Note>
  if (changes.length === 0) return <Note tone="good">{t('diff.same', versions)}</Note>
  const describe = ({ kind, from, to }: SignatureChange): string => t(`diff.${kind}`, { from, to })
  return (
    <>
      <Note tone="warn">
        {changes.some(({ isRefused }) => isRefused) ? (
          <strong>{t('diff.breaks', versions)}</strong>
        ) : (
          t('diff.differs', versions)
        )}
      </Note>
      <Table
        label={t('diff.signature')}
        rows={changes}
        columns={[
          { title: t('origin.input'), cell: ({ column }) => (column === '' ? '–' : <code>{column}</code>) },
          { title: t('diff.change'), cell: describe },
          {
            title: t('diff.requests'),
            cell: ({ isRefused }) =>
              isRefused ? <Tag tone="bad">422</Tag> : <Tag>{t('diff.accepted')}</Tag>,
          },
        ]}
      />
    </>
  )
}

const labelOf = (name: string, { deployment }: Pair['before']) =>
  measuredLabel(name, deployment['positive_label'])

function MetricsDiff({ before, after }: Pair) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const [old, next] = [new Map(measuresOf(before.metrics)), new Map(measuresOf(after.metrics))]
  const all = measuresOf({ ...before.metrics, ...after.metrics }).map(([name]) => name)
  const known = all.filter(isKnownMeasure)
  const names = known.length > 0 ? known : all
  const show = (value: number | undefined): string => (value === undefined ? '–' : number(value))
  const score = (name: string, model: Pair['before'], value: number | undefined) => (
    <>
      {show(value)}
      {value !== undefined && <PositiveLabel label={labelOf(name, model)} />}
    </>
  )
  const change = (name: string) => {
    const difference = (next.get(name) ?? Number.NaN) - (old.get(name) ?? Number.NaN)
    if (Number.isNaN(difference)) return '–'
    if (hasMixedLabels([labelOf(name, before), labelOf(name, after)])) return t('positive.differs')
    if (difference === 0) return t('diff.equal')
    const amount = `${difference > 0 ? '+' : ''}${number(difference, 2)}`
    if (isMoreBetter(name) === null) return amount
    const isBetter = difference > 0 === isMoreBetter(name)
    return (
      <Tag tone={isBetter ? 'good' : 'bad'}>{t(isBetter ? 'diff.better' : 'diff.worse', { amount })}</Tag>
    )
  }
  return (
    <>
      {before.threshold !== after.threshold && (
        <Note tone="warn">
          {t('diff.threshold', { from: show(before.threshold), to: show(after.threshold) })}
        </Note>
      )}
      <Table
        label={t('measures')}
        rows={names}
        empty={t('diff.noMetrics')}
        columns={[
          { title: t('diff.metric'), cell: (name) => (isKnownMeasure(name) ? t(`measure.${name}`) : name) },
          { title: t('version', before), cell: (name) => score(name, before, old.get(name)), align: 'end' },
          { title: t('version', after), cell: (name) => score(name, after, next.get(name)), align: 'end' },
          { title: t('diff.change'), cell: change, align: 'end' },
        ]}
      />
      {next.size > 0 && ![...next.keys()].some(isKnownMeasure) && <p className="hint">{t('notEvaluated')}</p>}
      {old.size > 0 && next.size > 0 && !haveSameRows(before, after) && (
        <p className="hint">{t('diff.otherData')}</p>
      )}
    </>
  )
}
