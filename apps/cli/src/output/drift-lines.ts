import type { ModelDriftView } from '@celeriac/contracts'
import { type TableRoom, renderTable } from './table.ts'

type Bin = ModelDriftView['bins'][number]

type Input = NonNullable<ModelDriftView['inputs']>[number]

const barWidth = 40
const reasons = {
  no_reference:
    'the version has no reference scores; those need held-out rows, and answers that are numbers or labels',
  too_few_scores: 'too few scores',
  not_watched: 'more than 100 versions are served; this one is not monitored',
} as const

const references = {
  held_out: 'held-out rows',
  out_of_fold: 'rows scored out of fold',
  sample: 'rows of the sample',
  training: 'training rows',
} as const
const inSampleNote = 'in-sample scores can overstate drift; deploy the model again for a held-out reference'

/** The verdict in words, and the two histograms as a picture. */
export function driftLines(drift: ModelDriftView, io: TableRoom): readonly string[] {
  const { name, version, psi, verdict, reason, scores, score, inputs = [] } = drift
  const facts: readonly (readonly [string, string])[] = [
    ['model', `${name}, version ${version}`],
    ['verdict', psi === null ? `unknown: ${reasons[reason ?? 'too_few_scores']}` : verdict],
    ['PSI', psi === null ? '' : `${psi.toFixed(4)} (stable below 0.1, shifted from 0.25)`],
    ['scores', `${scores} in the last ${drift.window_seconds / 3_600} h${neededOf(drift)}`],
    ['of', score ?? ''],
    [
      'expected',
      drift.expected_rows === null
        ? ''
        : `${drift.expected_rows} ${references[drift.reference ?? 'training']}`,
    ],
    [
      'note',
      drift.reference === 'training' && score !== 'cluster' && score !== 'predict_label' ? inSampleNote : '',
    ],
    ['inputs', inputs.length === 0 ? '' : (drift.inputs_verdict ?? '')],
  ]
  const lines = facts
    .filter(([, value]) => value !== '')
    .map(([title, value]) => `${title.padEnd(10)}  ${value}`)
  if (drift.bins.length > 0)
    lines.push('', histogramTable(drift.bins, io), '', '█ as expected  ▓ more  ░ less')
  return inputs.length === 0 ? lines : [...lines, '', inputTable(inputs, io)]
}

function inputTable(inputs: readonly Input[], io: TableRoom): string {
  return renderTable<Input>(
    [
      { title: 'input', value: ({ name }) => name, shrinksTo: 12 },
      {
        title: 'verdict',
        value: ({ verdict, free_text: isText }) => (isText ? `${verdict} (free text)` : verdict),
      },
      { title: 'PSI', align: 'right', value: ({ psi }) => psi?.toFixed(4) ?? '–' },
      { title: 'nulls', align: 'right', value: ({ nulls, rows }) => countText(nulls, rows) },
      { title: 'in training', align: 'right', value: (input) => percentText(input.expected_null_share) },
      {
        title: 'unknown categories',
        align: 'right',
        value: ({ unknown, rows }) => (unknown === null ? '–' : countText(unknown, rows)),
      },
    ],
    inputs,
    io,
  )
}

const countText = (count: number, rows: number): string =>
  count === 0 ? '0' : `${count} (${percentText(count / rows)})`

const neededOf = ({ psi, least_scores: least }: ModelDriftView): string =>
  psi === null && least > 0 ? `; ${least} are needed` : ''

function histogramTable(bins: readonly Bin[], io: TableRoom): string {
  const most = Math.max(...bins.map(({ expected, served }) => Math.max(expected, served ?? 0)))
  return renderTable<Bin>(
    [
      ...(bins[0]?.label === undefined
        ? (['from', 'to'] as const).map((title) => ({
            title,
            align: 'right' as const,
            value: (bin: Bin) => numberText(bin[title]),
          }))
        : [{ title: 'label', value: ({ label }: Bin) => label ?? '(others)', shrinksTo: 12 }]),
      { title: 'expected', align: 'right', value: ({ expected }) => percentText(expected) },
      {
        title: 'served',
        align: 'right',
        value: ({ served }) => (served === null ? '–' : percentText(served)),
      },
      { title: '', value: (bin) => barOf(bin, most), shrinksTo: 10 },
    ],
    bins,
    io,
  )
}

/** What both have in common, then what one of them has more. */
function barOf({ expected, served }: Bin, most: number): string {
  const cells = (share: number) => Math.round((share / most) * barWidth)
  const [wanted, given] = [cells(expected), cells(served ?? 0)]
  const common = Math.min(wanted, given)
  return '█'.repeat(common) + '▓'.repeat(given - common) + '░'.repeat(wanted - common)
}

const numberText = (value: number): string => String(Number(value.toPrecision(4)))
const percentText = (share: number): string => `${(share * 100).toFixed(1)} %`
