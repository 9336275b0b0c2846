import type { JsonValue } from '@celeriac/core'
import { useContext } from 'react'
import { flushSync } from 'react-dom'
import { useTranslation } from 'react-i18next'
import { listIn } from '../../document/json.ts'
import { Button } from '../../ui/button.tsx'
import { faultsBelow } from '../field-frame.tsx'
import { FormScopeContext } from '../form-scope.ts'
import { showValue } from '../param-kind.ts'
import { TypedInput } from '../typed-input.tsx'
import type { ValueInputProps } from '../value-props.ts'
import { Row, Rows, useHeading } from './row-parts.tsx'
import styles from './rows.module.css'

interface KeyPairsProps extends Pick<ValueInputProps, 'label' | 'names' | 'faults'> {
  readonly left: JsonValue | undefined
  readonly right: JsonValue | undefined
  readonly onChange: (left: JsonValue | undefined, right: JsonValue | undefined) => void
}

const mostProposed = 3

const isNames = (value: JsonValue | undefined): boolean =>
  value == null || (Array.isArray(value) && value.every((name) => typeof name === 'string'))

export const canPair = (left: JsonValue | undefined, right: JsonValue | undefined): boolean =>
  isNames(left) && isNames(right) && (right == null || listIn(right).length === listIn(left).length)

/** The keys of a join, side by side. The right names are written only while one of them differs from its left name. */
export function KeyPairs({ label, names, faults, left, right, onChange }: KeyPairsProps) {
  const { t } = useTranslation('forms')
  const heading = useHeading()
  const { inputs } = useContext(FormScopeContext)
  const headings = [heading('leftColumn'), heading('rightColumn')]
  // An empty right name stands for the left one.
  const pairs = listIn(left).map((name, at) => {
    const other = showValue(listIn(right)[at])
    return [showValue(name), other === name ? '' : other]
  })
  const write = (next: readonly (readonly string[])[]): void =>
    onChange(
      next.length === 0 ? undefined : next.map(([name = '']) => name),
      next.every(([name, other]) => other === '' || other === name)
        ? undefined
        : next.map(([name = '', other]) => other || name),
    )
  const accept = (name: string): void => {
    // The button disappears, so the focus moves to the row that replaces it.
    flushSync(() => write([[name, '']]))
    document.getElementById(`${names.id}-0-0`)?.focus()
  }
  const onRight = new Set(inputs[1]?.columns?.map(({ name }) => name))
  const shared = pairs.length > 0 ? [] : (inputs[0]?.columns ?? []).filter(({ name }) => onRight.has(name))
  return (
    <>
      {shared.slice(0, mostProposed).map(({ name }) => (
        <div key={name}>
          <Button onPress={() => accept(name)}>{t('joinOn', { name })}</Button>
        </div>
      ))}
      <Rows
        {...{ label, headings }}
        id={names.id}
        count={pairs.length}
        onAdd={() => write([...pairs, ['', '']])}
      >
        {pairs.map((pair, at) => (
          <Row
            key={at}
            label={`${label} ${at + 1}`}
            isCard={false}
            faults={faultsBelow(faults, String(at))}
            onRemove={() => write(pairs.toSpliced(at, 1))}
          >
            {pair.map((name, side) => (
              <div key={side} className={styles['cell']}>
                <TypedInput<string>
                  id={`${names.id}-${at}-${side}`}
                  aria-label={`${label} ${at + 1}: ${headings[side]}`}
                  placeholder={side === 1 ? pair[0] : undefined}
                  suggestions={inputs[side]?.columns?.map((column) => column.name)}
                  value={name}
                  show={String}
                  read={(text) => (side === 1 && text === pair[0] ? '' : text)}
                  onChange={(next) => write(pairs.with(at, pair.with(side, next ?? '')))}
                />
              </div>
            ))}
          </Row>
        ))}
      </Rows>
    </>
  )
}
