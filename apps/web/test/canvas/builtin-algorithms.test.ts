/** The palette with the manifests that are shipped, however many there are. */
import { algorithmCategories } from '@celeriac/dag'
import { expect, test } from 'vitest'
import { catalog } from '../../../../packages/dag/test/document/documents.ts'
import { shortName } from '../../src/api/algorithm-names.ts'
import { findEntries, idOfEntry, manifestOfEntry } from '../../src/canvas/palette/palette-entries.ts'
import { findAdvice } from '../../src/canvas/palette/palette-words.ts'
import { listIn } from '../../src/document/json.ts'
import { withHints } from '../../src/forms/builtin-hints.ts'
import { texts } from '../../src/text/en/index.ts'
import { chooseOperatorIcon } from '../../src/ui/operator-icon.tsx'

const algorithms = new Map(catalog.all().map((manifest) => [manifest.algo_name, manifest]))
const found = (search: string): string[] => findEntries(algorithms, { search }).map(idOfEntry)

test('every algorithm has a group, and is found by both of its names', () => {
  for (const manifest of catalog.all().filter(({ hidden, palette }) => !hidden && !palette?.hidden)) {
    expect(algorithmCategories).toContain(manifest.category)
    expect(found(manifest.en_name)).toContain(manifest.algo_name)
    expect(found(manifest.cn_name)).toContain(manifest.algo_name)
  }
})

test.each([
  ['read file', 'read_file'],
  ['split', 'split_data'],
  ['logistic binary', 'model_2c_l'],
  ['boosted', 'model_gbdt'],
  ['predict', 'model_predict'],
  ['evaluate binary', 'model_eval'],
  ['batch predict', 'model_predict'],
  ['recode', 'replace_values'],
  ['split column', 'split_column'],
  ['trim', 'trim_text'],
  ['woe', 'binning'],
  ['sql', 'sql'],
  ['excel', 'read_file'],
  ['CSV', 'read_file'],
  ['export excel', 'write_file'],
  ['pivot', 'pivot'],
  ['duplicate', 'deduplicate'],
  ['remove duplicates', 'deduplicate'],
  ['sort', 'sort'],
  ['order by', 'sort'],
  ['chart', 'describe'],
  ['vlookup', 'join'],
  ['merge', 'join'],
  ['union', 'append'],
  ['where', 'filter'],
  ['sum', 'group_by'],
  ['formula', 'derive'],
  ['rename', 'select_columns'],
  ['null', 'fill_missing'],
  ['postgres', 'read_sql'],
  ['pandas', 'python'],
  ['webhook', 'http'],
  ['bash', 'command'],
  ['evaluate', 'model_eval'],
  ['auc', 'model_eval'],
  ['compare', 'compare_models'],
  ['automl', 'compare_models'],
  ['tune', 'param_search'],
  ['排序', 'sort'],
  ['去重', 'deduplicate'],
  ['删除重复行', 'deduplicate'],
  ['透视表', 'pivot'],
  ['筛选', 'filter'],
  ['导出', 'write_file'],
  ['关联', 'join'],
  ['调参', 'param_search'],
  ['预测', 'model_predict'],
])('the first hit for "%s" is %s', (search, name) => expect(found(search)[0]).toBe(`algo_local_${name}`))

test('whole words come first, and a description is not found by the middle of a word', () => {
  expect(found('round')).not.toContain('algo_local_trim_text')
  expect(found('count')[0]).toBe('algo_local_group_by')
  expect(found('boost')).toContain('algo_local_model_hist_gbdt')
})

test('only twins share an icon, and none has the icon of custom algorithms', () => {
  const shown = findEntries(algorithms, { search: '' }).flatMap((entry) => manifestOfEntry(entry) ?? [])
  const byName = new Map()
  for (const manifest of [...algorithms.values(), ...shown]) {
    const [name, icon] = [shortName(manifest.algo_name), chooseOperatorIcon({ manifest, category: 'train' })]
    expect(byName.get(name) ?? icon).toBe(icon)
    byName.set(name, icon)
  }
  const icons = [
    ...byName.values(),
    ...algorithmCategories.map((category) => chooseOperatorIcon({ manifest: undefined, category })),
  ]
  expect(new Set(icons).size).toBe(icons.length)
})

test('no help text names an algorithm by its id', () => {
  const texts = JSON.stringify(catalog.all()).match(
    /"[\w-]*(?:description|title|reason)":"(?:[^"\\]|\\.)*"/g,
  )!
  expect(texts.filter((text) => /algo_(local|dc)_/.test(text))).toEqual([])
})

test.each([
  ['email', 'notify'],
  ['发邮件', 'notify'],
  ['bar chart', 'chart'],
  ['if', 'branch'],
  ['classify', undefined],
  ['e', undefined],
])('the advice for "%s" is %s', (search, topic) => expect(findAdvice(search)).toBe(topic))

test('every choice that is coded as a number has words', () => {
  const specs = catalog.all().flatMap((manifest) => Object.values(withHints(manifest).params.properties))
  for (const spec of specs)
    for (const code of listIn(spec['enum']).filter((each) => typeof each === 'number'))
      expect(texts.forms.choices).toHaveProperty([spec['x-choices'] as string, code])
})
