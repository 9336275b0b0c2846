import { poolBodySchema, poolNameSchema, type PoolBody } from '@celeriac/contracts'
import { AppError, type PoolChange } from '@celeriac/core'
import sax from 'sax'
import { changeOf } from '@celeriac/engine'

const mostPools = 1_000
const mostWarnings = 20
const sparkDefaults: PoolBody = { weight: 1, min_share: 0, mode: 'fifo' }

const numberIn = (text: string): number => (/^\+?\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN)
const quoted = (text: string): string => JSON.stringify(text.slice(0, 100))

const elements = new Map<string, { readonly rule: string; read(text: string): object }>([
  ['weight', { rule: 'a number from 0.001 to 1000000', read: (text) => ({ weight: numberIn(text) }) }],
  ['minShare', { rule: 'a whole number from 0 to 1000000', read: (text) => ({ min_share: numberIn(text) }) }],
  ['schedulingMode', { rule: 'FIFO or FAIR', read: (text) => ({ mode: text.toLowerCase() }) }],
])

/**
 * Reads the pools of Spark's `fairscheduler.xml`. Throws VALIDATION_BODY_INVALID with the line of the first fault. Where
 * Spark falls back to a default for a bad value, this refuses, since somebody is there to mend the file.
 */
export function readFairSchedulerFile(xml: string): { changes: PoolChange[]; warnings: string[] } {
  const pools = new Map<string, PoolBody>()
  const warnings: string[] = []
  const path: string[] = []
  let current: PoolBody | null = null
  let text = ''
  const parser = sax.parser(true)
  const placed = (what: string): string => `line ${parser.line + 1}: ${what}`
  const fault = (what: string): AppError =>
    new AppError('VALIDATION_BODY_INVALID', placed(what), { details: { line: parser.line + 1 } })

  const openPool = (name: string | undefined): PoolBody => {
    if (current !== null) throw fault('a pool cannot be nested inside a pool')
    if (name === undefined) throw fault('a pool needs a name, as in <pool name="production">')
    const [issue] = poolNameSchema.safeParse(name).error?.issues ?? []
    if (issue !== undefined) throw fault(`${issue.message}; got ${quoted(name)}`)
    if (pools.has(name)) throw fault(`the pool ${name} is defined twice`)
    if (pools.size === mostPools) throw fault(`the file has more than ${mostPools} pools`)
    const pool = { ...sparkDefaults }
    pools.set(name, pool)
    return pool
  }
  const readSetting = (pool: PoolBody, name: string, value: string): void => {
    const element = elements.get(name)
    if (element === undefined)
      warnings.push(placed(`${quoted(name)} is not a Spark pool setting and is ignored`))
    else if (value !== '') {
      const { data } = poolBodySchema.safeParse(element.read(value))
      if (data === undefined) throw fault(`${name} must be ${element.rule}, got ${quoted(value)}`)
      Object.assign(pool, data)
    }
  }
  const onText = (more: string): void => {
    text += more
  }
  Object.assign(parser, {
    ontext: onText,
    oncdata: onText,
    onopentag({ name, attributes }: sax.Tag): void {
      if (name === 'pool') current = openPool(attributes['name'])
      path.push(name)
      text = ''
    },
    onclosetag(name: string): void {
      path.pop()
      if (name === 'pool') current = null
      else if (current !== null && path.at(-1) === 'pool') readSetting(current, name, text.trim())
    },
    onerror(error: Error): never {
      throw fault(`this is not well-formed XML: ${error.message.split('\n')[0]?.slice(0, 200)}`)
    },
  })
  parser.write(xml)
  if (pools.size === 0) throw fault('the file has no <pool name="…"> element')
  parser.close()
  return {
    changes: Array.from(pools, ([name, body]) => changeOf(name, body)),
    warnings: warnings.slice(0, mostWarnings),
  }
}
