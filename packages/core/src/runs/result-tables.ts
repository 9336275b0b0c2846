interface FinishedOperator {
  readonly upstream: readonly string[]
  readonly id: string
  readonly state: string
  readonly items?: unknown
  readonly outputs: Readonly<Record<string, { readonly type: string }>>
}

/** Lists the tables that a run ends in. A table that feeds another table, a model or a `for_each` is only a step. */
export function listResultTables<Operator extends FinishedOperator>(
  operators: readonly Operator[],
): { readonly operator: Operator; readonly port: string }[] {
  const steps = new Set(
    operators
      .filter(
        ({ outputs, items }) =>
          items !== undefined ||
          Object.values(outputs).some(({ type }) => type === 'Table' || type === 'Model'),
      )
      .flatMap(({ upstream }) => upstream),
  )
  return operators
    .filter(({ id, state }) => state === 'succeeded' && !steps.has(id))
    .flatMap((operator) =>
      Object.entries(operator.outputs).flatMap(([port, { type }]) =>
        type === 'Table' ? [{ operator, port }] : [],
      ),
    )
}
