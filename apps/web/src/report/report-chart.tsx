import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Chart } from '../ui/chart.tsx'
import { useFormats } from '../ui/format.tsx'
import { Table } from '../ui/table.tsx'
import { valueText } from '../run/parameters.ts'
import { barOption, curveOption, heightOfBars, linesOfChart } from './chart-option.ts'
import { useChartWords } from './chart-words.ts'
import { Ranking } from './ranking.tsx'
import styles from './report.module.css'
import type { BarChart, CurveChart, MatrixChart, ReportChart, TableChart } from './sidecar.ts'

/** Few readers ask for these charts, so they start folded. */
const isSpecialist = ({ name }: ReportChart): boolean =>
  ['ks', 'gain', 'lift', 'gains', 'calibration'].includes(name)

export function ReportCharts({ charts }: { readonly charts: readonly ReportChart[] }) {
  return (
    <>
      <ChartGrid charts={charts.filter((chart) => !isSpecialist(chart))} />
      {charts.some(isSpecialist) && <FoldedCharts charts={charts.filter(isSpecialist)} />}
    </>
  )
}

function FoldedCharts({ charts }: { readonly charts: readonly ReportChart[] }) {
  const { t } = useTranslation('models')
  const [isOpen, setOpen] = useState(false)
  return (
    <details className={styles['more']} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{t('moreCharts')}</summary>
      {isOpen && <ChartGrid charts={charts} />}
    </details>
  )
}

/** The charts of reports, as many in a row as there is room for. */
const ChartGrid = ({ charts }: { readonly charts: readonly ReportChart[] }) =>
  charts.length > 0 && (
    <div className={styles['charts']}>
      {charts.map((chart) => (
        <ReportChartView key={chart.name + chart.title} chart={chart} />
      ))}
    </div>
  )

/** One of the four kinds of charts that a report can hold. */
function ReportChartView({ chart }: { readonly chart: ReportChart }) {
  const words = useChartWords()
  const title = words('chart', chart.name, chart.title)
  return (
    <section className={styles['chart']} data-kind={chart.kind} aria-label={title}>
      <h3>{title}</h3>
      {chart.kind === 'curve' && <Curve chart={chart} title={title} />}
      {chart.kind === 'bar' && <Bars chart={chart} title={title} />}
      {chart.kind === 'matrix' && <Matrix chart={chart} title={title} />}
      {chart.kind === 'table' &&
        (chart.ranking === undefined ? (
          <Cells chart={chart} title={title} />
        ) : (
          <Ranking ranking={chart.ranking} />
        ))}
    </section>
  )
}

function Curve({ chart, title }: { readonly chart: CurveChart; readonly title: string }) {
  const words = useChartWords()
  const option = useMemo(() => curveOption(chart, linesOfChart(chart, words), words), [chart, words])
  return <Chart label={title} option={option} />
}

function Bars({ chart, title }: { readonly chart: BarChart; readonly title: string }) {
  const words = useChartWords()
  const option = useMemo(() => barOption(chart, words), [chart, words])
  return <Chart label={title} option={option} height={heightOfBars(chart)} />
}

/** A table, so that it can be read and copied; the more of its row a cell has, the stronger its colour. */
function Matrix({ chart, title }: { readonly chart: MatrixChart; readonly title: string }) {
  const words = useChartWords()
  const { number, percent } = useFormats()
  const isOfSides = chart.rows.join() === 'negative,positive'
  const nameOf = (name: unknown, index: number): string => {
    if (chart.labels !== undefined) return chart.labels[index] ?? words('axis', 'other labels')
    return isOfSides ? words('axis', String(name)) : String(name)
  }
  return (
    <div className={styles['matrixFrame']} tabIndex={0} role="region" aria-label={title}>
      <table className={styles['matrix']}>
        <thead>
          <tr>
            <td>{words('axis', 'truth')} ↓</td>
            {chart.columns.map((name, index) => (
              <th key={index} scope="col">
                {nameOf(name, index)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {chart.values.map((row, at) => {
            const sum = row.reduce((total, value) => total + value, 0)
            return (
              <tr key={at}>
                <th scope="row">{nameOf(chart.rows[at], at)}</th>
                {row.map((value, index) => {
                  const share = sum === 0 ? 0 : value / sum
                  return (
                    <td
                      key={index}
                      style={{
                        background: `color-mix(in srgb, var(--accent) ${Math.round(share * 45)}%, var(--surface))`,
                      }}
                    >
                      {number(value)} <small>{percent(share)}</small>
                    </td>
                  )
                })}
              </tr>
            )
          })}
        </tbody>
      </table>
    </div>
  )
}

function Cells({ chart, title }: { readonly chart: TableChart; readonly title: string }) {
  const words = useChartWords()
  const { number } = useFormats()
  return (
    <Table
      label={title}
      rows={chart.rows}
      columns={chart.columns.map((name, index) => ({
        title: words('axis', name),
        ...(typeof chart.rows[0]?.[index] === 'number' ? { align: 'end' as const } : {}),
        cell: (cells: readonly unknown[]) => {
          const value = cells[index]
          return typeof value === 'number' ? number(value) : value === null ? '–' : valueText(value)
        },
      }))}
    />
  )
}
