import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import styles from './compare.module.css'

export interface SideBySideProps {
  readonly label: string
  /** One per run. */
  readonly heads: readonly ReactNode[]
  readonly rows: readonly {
    readonly step: string
    readonly name: string
    readonly cells: readonly ReactNode[]
    readonly isBest?: readonly boolean[]
  }[]
  readonly empty: string
}

/** A column per run; what a row is of stays in view while the runs are scrolled. */
export function SideBySide({ label, heads, rows, empty }: SideBySideProps) {
  const { t } = useTranslation('experiments')
  if (rows.length === 0) return <p>{empty}</p>
  return (
    <div className={styles['frame']} role="region" aria-label={label} tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            <td />
            {heads.map((head, index) => (
              <th key={index} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ step, name, cells, isBest }) => (
            <tr key={`${step} ${name}`}>
              <th scope="row">
                {name}
                <small>{step}</small>
              </th>
              {cells.map((cell, index) => (
                <td key={index} data-best={isBest?.[index] || undefined}>
                  {isBest?.[index] === true && (
                    <span role="img" aria-label={t('best')}>
                      ★{' '}
                    </span>
                  )}
                  {cell}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}
