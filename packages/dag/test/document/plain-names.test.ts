import { bindPlan, checkManifest, createAlgorithmCatalog, plainParams } from '@celeriac/dag'
import { describe, expect, it } from 'vitest'
import { catalog, findings, parse, parsed, refusal } from './documents.ts'

const documentOf = (details, top = {}) => JSON.stringify({ dag: { operator_details: details }, ...top })
const read = { algo_name: 'read_file', params: { dataset: 1 } }

/** An operator behind a data set. */
const after = (algo_name, params, top = {}) =>
  JSON.stringify({
    dag: { operator_rels: { read: ['it'] }, operator_details: { read, it: { algo_name, params } } },
    ...top,
  })
const paramsOf = (source) => parsed(source).plan.operators[1].params

describe('plain names', () => {
  // Without ports and rules between parameters, every algorithm can stand alone with all its parameters.
  const loose = catalog.all().map((manifest) => ({
    ...manifest,
    inputs: [],
    params: {
      type: 'object',
      additionalProperties: false,
      properties: Object.fromEntries(
        Object.entries(manifest.params.properties).map(([name, spec]) => [
          name,
          Object.fromEntries(Object.entries(spec).filter(([key]) => /^x-(plain|complement)-name$/.test(key))),
        ]),
      ),
    },
  }))
  const algorithms = createAlgorithmCatalog(loose)

  it.each(loose.filter(({ algo_name }) => algo_name !== 'algo_local_python'))(
    'give the plan of the canonical ones for $algo_name',
    (manifest) => {
      const names = Object.keys(manifest.params.properties)
      const params = Object.fromEntries(names.map((name, at) => [name, (at + 1) / 100]))
      const plainName = algorithms.plainName(manifest.algo_name)
      const old = {
        operator_list: ['it'],
        operator_details: { it: { algo_name: manifest.algo_name, params } },
      }
      const plain = { it: { algo_name: plainName, params: plainParams(manifest, params, algorithms) } }
      expect(plainName).not.toMatch(/^(algo|model)_/)
      expect(Object.keys(plain.it.params).join(' ')).not.toMatch(/\b(y_col|x_cols|pre_\w+|ext\d)\b/)
      expect(JSON.stringify(parsed(documentOf(plain), { algorithms }).plan)).toBe(
        JSON.stringify(parsed(JSON.stringify({ dag: old }), { algorithms }).plan),
      )
    },
  )

  it('turn the held-out share into the first share without float error', () => {
    for (let percent = 1; percent < 100; percent += 1)
      expect(paramsOf(after('split', { test: percent / 100, group: 'id' }))).toMatchObject({
        ext1: (100 - percent) / 100,
        group_col: 'id',
      })
  })

  it('take values of the run', () => {
    const parameters = { held: { type: 'number', default: 0.2 }, by: { type: 'string', default: 'id' } }
    const params = { test: '${{ parameters.held }}', group: '${{ parameters.by }}' }
    const { plan } = parsed(after('split', params, { parameters }))
    const bind = (held) => bindPlan(plan, { id: 'r', context: { parameters: { held, by: 'shop' } } }, catalog)
    expect(bind(0.7).plan.operators[1].params).toMatchObject({ ext1: 0.3, group_col: 'shop' })
    expect(bind(0.7).plan.operators[1].params).not.toHaveProperty('test')
    expect(bind(20).faults[0].message).toMatch(
      /held is a share, so it must be a number between 0 and 1; got 20/,
    )
  })

  it('are resolved for the trainer of a search', () => {
    const params = { algorithm: 'hist_gbdt', target: 'y', space: { features: [['a']] } }
    expect(paramsOf(after('param_search', params))).toMatchObject({
      algorithm: 'algo_local_model_hist_gbdt',
      y_col: 'y',
      space: { x_cols: [['a']] },
    })
  })

  it.each([
    ['logistic_regression', { target: 'a', y_col: 'a' }, 'y_col', 'target and y_col set the same parameter'],
    ['split', { ext1: 7, test: 0.2 }, 'test', 'ext1 and test set the same parameter'],
    ['split', { test: 20 }, 'test', 'test must be a number between 0 and 1, such as 0.2; got 20'],
    ['split', { tset: 0.2 }, 'tset', 'there is no parameter "tset"; did you mean test?'],
    ['split', { time: 'a', group: 'b' }, undefined, 'time cannot be combined with group'],
    ['logistic_regression', {}, 'target', 'parameter target is required'],
    ['algo_local_model_2c_l', {}, 'y_col', 'parameter y_col is required'],
    ['hist_gbdt', { target: ['y_col'] }, 'target', 'must be string, got array ["y_col"]'],
  ])('are used in the one problem of %s %j', (name, params, parameter, message) => {
    const { problems } = parse(after(name, params))
    expect(problems.map((problem) => problem.parameter)).toEqual([parameter])
    expect(problems[0].message).toContain(`${name}: ${message}`)
  })

  it('are suggested in the style that was written', () => {
    expect(refusal(after('logistic_regresion', {}))).toContain('did you mean logistic_regression?')
    expect(refusal(after('algo_local_model_2c_k', {}))).toContain('did you mean algo_local_model_2c_l?')
  })

  it('keep their meaning when a custom algorithm has the same short name', () => {
    const custom = ['algo_local_split', 'algo_local_mine'].map((algo_name) => ({
      ...catalog.get('pass_through'),
      algo_name,
    }))
    const extended = createAlgorithmCatalog([...custom, ...catalog.all()])
    expect(extended.get('split').algo_name).toBe('algo_local_split_data')
    expect(custom.map(({ algo_name }) => extended.plainName(algo_name))).toEqual(['algo_local_split', 'mine'])
  })

  it('cannot repeat the name of another parameter', () => {
    const manifest = structuredClone(catalog.get('split'))
    manifest.params.properties.group_col['x-plain-name'] = 'seed'
    expect(checkManifest(manifest).problems).toEqual([
      { path: 'params.properties.group_col', message: expect.stringContaining('seed is used twice') },
    ])
  })
})

describe('a document without operator_list', () => {
  it('has its operators in the order in which they are written', () => {
    const ids = ['b', '10', '2', 'a']
    const lines = ids.map((id) => `    ${id}: { algo_name: pass_through }\n`)
    const { plan } = parsed(`dag:\n  operator_details:\n${lines.join('')}`)
    expect(plan.operators.map(({ id }) => id)).toEqual(ids)
  })

  it('is held to the same rules', () => {
    expect(findings(documentOf({}))[0]).toMatch(/^no_operators/)
    expect(findings(documentOf({ '../a': read }))[0]).toMatch(/^invalid_operator_id/)
    for (const operators of [1, 2])
      expect(findings(documentOf({ a: read, b: read, c: read }), { limits: { operators } })).toEqual([
        expect.stringMatching(/^too_many_operators/),
      ])
  })
})

it.each([0.2, '${{ parameters.share }}'])(
  'a split with test: %s gets no default that older workers would refuse',
  (test) => {
    const top = { parameters: { share: { type: 'number', default: 0.2 } } }
    const params = paramsOf(after('split', { test }, top))
    expect(params).toHaveProperty('shuffle')
    expect(params).not.toHaveProperty('group_col')
  },
)
