/** The manual and the console use one word for each thing. Only the glossary lists the others. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { files, root, userPages } from './repository.ts'

/** A word may stay in a sentence that matches `unless`, and on its `home` page, where it means something else. */
const retired = [
  { word: /\bpipelines?\b/i, use: 'DAG', unless: /machine-learning pipelines|scikit-learn/ },
  { word: /\bworkflows?\b/i, use: 'DAG, or canvas for tasks' },
  {
    word: /\bsteps?\b/i,
    use: 'operator',
    unless: /(next|these|upgrade) steps?|steps? \d|\bcron\b|\bdurable\b/i,
    home: 'docs/guide/durable-tasks.md',
  },
  {
    word: /\b(DAG|graph|canvas|Python)('s)? nodes?\b|\bnodes? (of|in|on) (a|the) (DAG|graph|canvas)/,
    use: 'operator',
  },
  { word: /\btrials?\b/i, use: 'draft run', unless: /search|combination|folds/i },
  { word: /\b(a|the|this|each|your) datasets?\b/i, use: 'data set' },
  { word: /\b(register|submit)(s|t?ed|t?ing)? (an? |the |this |your )?(DAG|document)/i, use: 'publish' },
  { word: /\bsubmit(s|ted|ting)? (an? |the |this |your )?runs?\b/i, use: 'start' },
]

function findRetiredWords(text: string, page = ''): string[] {
  const sentences = text
    .replaceAll(/^ *(```+)[^\n]*\n[^]*?^ *\1$/gm, '')
    // Code, link targets, placeholders, JSON shapes and routes hold API names, which stay.
    .replaceAll(/`[^`]+`|\]\([^)]*\)|\{.*?\}|<!--.*?-->|\/api\/\S+/g, '…')
    .split(/(?<=[.?])\s|\n(?=\s*[\n|#-])/)
    .map((sentence) => sentence.replaceAll(/\s+/g, ' ').trim())
  return sentences.flatMap((sentence) =>
    retired
      .filter(({ word, unless, home }) => page !== home && word.test(sentence) && !unless?.test(sentence))
      .map(({ use }) => `write "${use}": ${sentence}`),
  )
}

const read = (file: string): string => readFileSync(join(root, file), 'utf8')

const listTexts = (value: string | object | null): string[] =>
  typeof value === 'string' ? [value] : Object.values(value ?? {}).flatMap(listTexts)

test('a retired word is found in prose, but not in code or in another sense', () => {
  expect(findRetiredWords('Add a Python\nstep. Set `step`. A search has 20 trials.')).toEqual([
    'write "operator": Add a Python step.',
  ])
})

test.each(['README.md', ...userPages.filter((page) => page !== 'docs/glossary.md')])(
  '%s has no retired word',
  (page) => {
    expect(findRetiredWords(read(page), page)).toEqual([])
  },
)

const readTexts = (pattern: RegExp): string[] =>
  files.filter((file) => pattern.test(file)).flatMap((file) => listTexts(JSON.parse(read(file))))

const consoleTexts = readTexts(/^apps\/web\/src\/text\/en\/.*\.json$/)

test("the console's English texts have no retired word", () => {
  expect(consoleTexts).toContain('Run draft')
  expect(consoleTexts.flatMap((text) => findRetiredWords(text))).toEqual([])
})

test('every label in the console tutorial is a text of the console or of a manifest', () => {
  const known = new Set([...consoleTexts, ...readTexts(/celeriac\/algorithms\/.*\.json$/)])
  const labels = read('docs/getting-started/console.md').match(/(?<=\b_)[A-Z][^_]*(?=_\b)/g) ?? []
  expect(labels).toContain('Run draft')
  expect(labels.filter((label) => !known.has(label))).toEqual([])
})
