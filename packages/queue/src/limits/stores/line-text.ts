/** The facts about lines that the stores in memory and in Redis share with the worker. */

export interface LinePart {
  readonly rule: string
  readonly key: string
}

export const formatLine = (parts: readonly LinePart[]): string =>
  parts.map(({ rule, key }) => `${rule}=${key}`).join(' ')

export const parseLine = (line: string): readonly LinePart[] =>
  (line === '' ? [] : line.split(' ')).map((part) => {
    const [rule = '', key = ''] = part.split('=')
    return { rule, key }
  })

/** A value that depends on the call is written in its line, because no worker's rules have it. */
export const formatValueRule = (value: number): string => `#${value}`

export const readRule = (rules: Readonly<Record<string, number>>, rule: string): number | undefined =>
  rule.startsWith('#') ? Number(rule.slice(1)) : rules[rule]

/** A lease of this holder closes its key, whatever the `max`. */
export const holdHolder = 'hold'

export const isRateKey = (key: string): boolean => key.startsWith('rate:')

/** A call's end is remembered until its copy has come back, and a little longer in case it comes twice. */
export const endKeptMs = { unchecked: 30 * 86_400_000, checked: 3 * 3_600_000 }

/** The line of a call that waits only for a slot. No worker has its rule. */
export const freeLine = 'free=free'
