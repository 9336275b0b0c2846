import type { JsonObject, JsonValue } from '@celeriac/core'
import fc from 'fast-check'
import { dump } from 'js-yaml'
import {
  addOperator,
  connect,
  disconnect,
  keepView,
  moveOperators,
  pasteFragment,
  removeOperators,
  renameOperator,
  setName,
  setParam,
  setSchedule,
  setSetting,
} from '../../src/document/commands/index.ts'
import { type DagDocument, readDocument } from '../../src/document/document.ts'
import { copyFragment } from '../../src/document/fragment.ts'
import { opened } from './documents.ts'

const word = fc.constantFrom(
  'read',
  'split',
  'yes',
  '模型',
  'a b',
  'a: b',
  "it's",
  '#1',
  'x.y',
  '12',
  'null',
  '-',
)
const scalar: fc.Arbitrary<JsonValue> = fc.oneof(
  word,
  fc.integer(),
  fc.boolean(),
  fc.constant(null),
  fc.constantFrom(0.5, 1e-7, 1e21, 'two\nlines', 'SELECT 1\nFROM t\n', '', ' x', 'tab\there'),
)
const value: fc.Arbitrary<JsonValue> = fc.oneof(
  { weight: 3, arbitrary: scalar },
  fc.array(scalar, { maxLength: 4 }),
  fc.dictionary(word, scalar, { maxKeys: 3 }),
  fc.array(fc.dictionary(word, scalar, { maxKeys: 2 }), { maxLength: 2 }),
)
const params = fc.dictionary(word, value, { maxKeys: 4 })

/** Documents that the server can read: pass-through operators, tasks, edges of all kinds. */
export const data: fc.Arbitrary<JsonObject> = fc
  .record({
    ids: fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'gbdt', '读', '7', 'x y', 'no'), {
      minLength: 1,
      maxLength: 6,
    }),
    operators: fc.array(
      fc.record({
        params,
        isTask: fc.boolean(),
        at: fc.option(fc.nat(500)),
        isOrder: fc.boolean(),
        to: fc.nat(9),
      }),
      { minLength: 6, maxLength: 6 },
    ),
    name: fc.option(fc.constantFrom('daily', '信用')),
  })
  .map(({ ids, operators, name }): JsonObject => {
    const details: [string, JsonValue][] = ids.map((id, at) => {
      const own = operators[at]
      const place: JsonObject = own?.at == null ? {} : { coordinate: { x: own.at, y: at * 90 } }
      const before = ids[at - 1]
      const after: JsonObject = own?.isOrder === true && before !== undefined ? { depends_on: [before] } : {}
      if (own?.isTask === true) return [id, { task: 'reports.tell', ...place, ...after, kwargs: own.params }]
      return [id, { algo_name: 'algo_local_pass_through', ...place, ...after, params: own?.params ?? {} }]
    })
    const relations = ids.flatMap((id, at): [string, JsonValue][] => {
      const target = ids[at + 1 + ((operators[at]?.to ?? 0) % 3)]
      if (target === undefined) return []
      if ((operators[at]?.to ?? 0) > 5) return [[id, [target]]]
      return [
        [
          id,
          [
            operators[at]?.isOrder === true
              ? { target, order: true }
              : { target, source_index: 0, target_index: 0 },
          ],
        ],
      ]
    })
    const dag = {
      operator_list: ids,
      operator_rels: Object.fromEntries(relations),
      operator_details: Object.fromEntries(details),
    }
    return name === null ? { dag } : { name, dag }
  })

/** The ways in which people and programs write a document. */
export const styles: Readonly<Record<string, (document: JsonObject) => string>> = {
  block: (document) => dump(document, { lineWidth: -1 }),
  flowInside: (document) => dump(document, { lineWidth: -1, flowLevel: 3, flowBracketPadding: true }),
  wideIndent: (document) => dump(document, { lineWidth: -1, indent: 4, quoteStyle: 'double' }),
  dashesAtKey: (document) => dump(document, { lineWidth: 60, seqNoIndent: true }),
  windows: (document) => dump(document, { lineWidth: -1 }).replaceAll('\n', '\r\n'),
  marked: (document) => `\uFEFF# exported\n---\n${dump(document, { lineWidth: -1 })}`,
  noLastBreak: (document) => dump(document, { lineWidth: -1 }).trimEnd(),
  aliases: withAliases,
  json: (document) => JSON.stringify(document),
  jsonLines: (document) => `${JSON.stringify(document, null, 2)}\n`,
  jsonTabs: (document) =>
    `${JSON.stringify(document, null, '\t')}\r\n`.replaceAll('\n', '\r\n').replace('\r\r', '\r'),
}
/** Equal parameters as one anchor and its aliases. */
function withAliases(document: JsonObject): string {
  const known = new Map<string, JsonValue>()
  const shared = JSON.parse(JSON.stringify(document), (key, own: JsonValue) => {
    if (key !== 'params' && key !== 'kwargs') return own
    const name = JSON.stringify(own)
    known.set(name, known.get(name) ?? own)
    return known.get(name)
  }) as JsonObject
  return dump(shared, { lineWidth: -1 })
}

export const style = fc.constantFrom(...Object.keys(styles))

export interface RandomCommand {
  readonly kind: string
  readonly a: number
  readonly b: number
  readonly value: JsonValue
}
const kinds = [
  'add',
  'task',
  'connect',
  'order',
  'disconnect',
  'move',
  'remove',
  'rename',
  'param',
  'unset',
  'retries',
  'name',
  'schedule',
  'view',
  'paste',
  'unsetRetries',
]
export const commandOf = (only: readonly string[] = kinds): fc.Arbitrary<RandomCommand> =>
  fc.record({ kind: fc.constantFrom(...only), a: fc.nat(20), b: fc.nat(20), value })
export const keepingKinds = kinds.filter(
  (kind) => !['remove', 'disconnect', 'unset', 'unsetRetries', 'connect', 'param'].includes(kind),
)

/** Does a command on whatever operators the document has. */
export function run(document: DagDocument, { kind, a, b, value: given }: RandomCommand): DagDocument {
  const ids = [...document.operators.keys()]
  const [one, two] = [ids[a % ids.length] ?? '', ids[b % ids.length] ?? '']
  const names = Object.keys(document.operators.get(one)?.params ?? {})
  switch (kind) {
    case 'add':
      return addOperator(document, {
        what: { algorithm: 'algo_local_pass_through' },
        at: { x: a, y: b },
        title: '通过',
      })
    case 'task':
      return addOperator(document, { what: { task: 'reports.tell' }, at: { x: a / 3, y: -b / 7 } })
    case 'connect':
      return connect(document, { edge: { source: one, sourcePort: 0, target: two, targetPort: 0 } })
    case 'order':
      return connect(document, { edge: { source: one, sourcePort: null, target: two, targetPort: null } })
    case 'disconnect':
      return disconnect(document, document.edges.slice(a % 3, (a % 3) + 1 + (b % 2)))
    case 'move':
      return moveOperators(document, {
        ids: [one, two],
        by: { x: a - 10, y: b },
        shownAt: new Map([[one, { x: 1, y: 1 }]]),
      })
    case 'remove':
      return removeOperators(document, b % 3 === 0 ? [one, two] : [one])
    case 'rename':
      return renameOperator(document, { from: one, to: ['yes', 'fit', 'a: b', '新'][b % 4] ?? '' })
    case 'param':
      return setParam(document, { id: one, name: names[b % names.length] ?? 'depth', value: given })
    case 'unset':
      return setParam(document, { id: one, name: names[b % names.length] ?? 'depth', value: undefined })
    case 'retries':
      return setSetting(document, { ids: [one, two], setting: 'retries', value: { max: b, backoff: '1s' } })
    case 'unsetRetries':
      return setSetting(document, { ids: [one, two], setting: 'retries', value: undefined })
    case 'name':
      return setName(document, b % 4 === 0 ? undefined : `dag ${b}`)
    case 'schedule':
      return setSchedule(document, b % 4 === 0 ? undefined : '*/5 * * * *')
    case 'view':
      return keepView(document, { translate: { x: a, y: b }, scale: 0.5 + a / 10 })
    case 'paste':
      return pasteFragment(document, {
        fragment: readDocument(opened(copyFragment(document, [one, two])).data),
      })
    default:
      return document
  }
}
