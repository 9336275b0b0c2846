import type { Explanation, PredictionsView } from '@celeriac/contracts'
import type { Io } from '../io.ts'
import { cellText } from './cell-text.ts'
import { oneLine } from './legible.ts'
import { renderTable } from './table.ts'

type Line = readonly [name: string, amount: number]

/** One table for each explained row: the columns by the size of their contribution, then the base and the sum. */
export const explanationTables = (predictions: PredictionsView['predictions'], io: Io): string[] =>
  predictions.flatMap((prediction, index) => {
    const explanation = prediction['explanation'] as Explanation | undefined
    if (explanation === undefined) return []
    const { scale, class: label, base, output, contributions } = explanation
    const columns = Object.entries(contributions).toSorted(([, a], [, b]) => Math.abs(b) - Math.abs(a))
    const table = renderTable<Line>(
      [
        { title: 'column', value: ([name]) => name, shrinksTo: 12 },
        { title: 'contribution', align: 'right', value: ([, amount]) => amount.toFixed(6) },
      ],
      [...columns, ['(base)', base], ['(sum)', output]],
      io,
    )
    const subject = label === null ? '' : ` of class ${oneLine(cellText(label))}`
    return `row ${index + 1}: ${oneLine(scale)}${subject}\n${table}`
  })
