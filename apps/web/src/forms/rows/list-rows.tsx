import type { JsonValue } from '@celeriac/core'
import { useContext } from 'react'
import { listIn, objectIn, textIn } from '../../document/json.ts'
import { DraftScope, useDraft } from '../drafts.tsx'
import { faultsBelow } from '../field-frame.tsx'
import { FormScopeContext, type FormScope } from '../form-scope.ts'
import type { NestingProps } from '../value-props.ts'
import { blankOf, shapeOf } from '../value-shape.ts'
import { isWide, Row, Rows } from './row-parts.tsx'
import styles from './rows.module.css'

/** An expression may read the columns that the rows before it have named. */
function withEarlierNames(scope: FormScope, earlier: readonly JsonValue[]): FormScope {
  const made = earlier.flatMap((item) => textIn(objectIn(item)['name']) || [])
  const others = (scope.columns ?? []).filter(({ name }) => !made.includes(name))
  return made.length === 0
    ? scope
    : { ...scope, columns: [...others, ...made.map((name) => ({ name, type: null, nulls: null }))] }
}

/** A row for each item of a list. A half-filled row is written as it is, and validation says what it lacks. */
export function ListRows({ schema, label, names, value, faults, onChange, renderValue }: NestingProps) {
  const scope = useContext(FormScopeContext)
  // Rows are known by their position, so removing one starts the controls of all of them afresh.
  const [removals, setRemovals] = useDraft<number>('removals')
  const items = listIn(value)
  const item = objectIn(schema['items'])
  const isCard = isWide(item) && shapeOf(item) !== 'scalars'
  const write = (next: readonly JsonValue[]): void => onChange(next.length === 0 ? undefined : next)
  return (
    <Rows
      label={label}
      id={names.id}
      count={items.length}
      addLabel={textIn(schema['x-add']) ?? undefined}
      onAdd={() => write([...items, blankOf(item)])}
    >
      {items.map((each, at) => {
        const rowLabel = `${label} ${at + 1}`
        const key = `${removals ?? 0} ${at}`
        const own = faultsBelow(faults, String(at))
        const moveUp = (): void => write(items.toSpliced(at, 1).toSpliced(at - 1, 0, each))
        return (
          <Row
            key={key}
            label={rowLabel}
            isCard={isCard}
            faults={own}
            onMoveUp={at === 0 || schema['x-unordered'] === true ? undefined : moveUp}
            onRemove={() => {
              setRemovals((removals ?? 0) + 1)
              write(items.toSpliced(at, 1))
            }}
          >
            <div className={styles['cell']}>
              <DraftScope name={key}>
                <FormScopeContext value={withEarlierNames(scope, items.slice(0, at))}>
                  {renderValue({
                    schema: item,
                    label: rowLabel,
                    rowLabel,
                    names: { id: `${names.id}-${at}`, 'aria-label': rowLabel },
                    value: each,
                    faults: own,
                    onChange: (next) => write(items.with(at, next === undefined ? blankOf(item) : next)),
                  })}
                </FormScopeContext>
              </DraftScope>
            </div>
          </Row>
        )
      })}
    </Rows>
  )
}
