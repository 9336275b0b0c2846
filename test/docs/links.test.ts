import { existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { expect, test } from 'vitest'
// @ts-expect-error a plain script, shared with the reference pages
import { anchorOf as anchorOfAny } from '../../scripts/reference/markdown.mjs'
import { files, root, userPages } from './repository.ts'

const anchorOf = anchorOfAny as (heading: string) => string

const pages = files.filter((file) => file.endsWith('.md'))

const withoutCode = (text: string): string =>
  text
    .replaceAll(/^(```+)[^\n]*\n[^]*?^\1$/gm, '')
    .replaceAll(/(`+)[^`\n]+\1/g, (code) => code.replaceAll(/[[\]()]/g, ' '))

const linkPattern = /\[[^\]]*\]\(<?([^)\s>]+)>?(?:\s+"[^"]*")?\)|^\[[^\]]+\]:\s*(\S+)/gm

function linksOf(page: string): string[] {
  const text = withoutCode(readFileSync(join(root, page), 'utf8'))
  return [...text.matchAll(linkPattern)].map(([, inline, reference]) => inline ?? reference ?? '')
}

const anchorsByPage = new Map<string, Set<string>>()

/** The anchors that GitHub gives the headings of a page; the second of two equal ones ends in `-1`. */
function anchorsOf(page: string): Set<string> {
  const known = anchorsByPage.get(page)
  if (known !== undefined) return known
  const anchors = new Map<string, number>()
  const text = readFileSync(join(root, page), 'utf8').replaceAll(/^(```+)[^\n]*\n[^]*?^\1$/gm, '')
  const all = new Set<string>()
  for (const [, heading = ''] of text.matchAll(/^#{1,6} +(.+?) *#*$/gm)) {
    const anchor = anchorOf(heading.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1'))
    const before = anchors.get(anchor) ?? 0
    anchors.set(anchor, before + 1)
    all.add(before === 0 ? anchor : `${anchor}-${before}`)
  }
  anchorsByPage.set(page, all)
  return all
}

/** What is wrong with a link; null when nothing is. Links to other places are not followed. */
function faultOf(page: string, target: string): string | null {
  if (/^[a-z][a-z+.-]*:/i.test(target)) return null
  const [path = '', anchor] = target.split('#')
  const file = path === '' ? page : relative(root, join(root, dirname(page), decodeURIComponent(path)))
  if (file.startsWith('..')) return `${target} leaves the repository`
  if (!existsSync(join(root, file))) return `${target} does not exist`
  if (anchor === undefined || !file.endsWith('.md') || statSync(join(root, file)).isDirectory()) return null
  return anchorsOf(file).has(anchor) ? null : `${target}: ${file} has no such heading`
}

test.each(pages)('every link of %s leads somewhere', (page) => {
  expect(linksOf(page).flatMap((target) => faultOf(page, target) ?? [])).toEqual([])
})

const sources = files.filter((file) =>
  /(\.([cm]?[jt]sx?|pyi?|ipynb|json|ya?ml|toml|tpl|txt|service|example|conf|html)|Dockerfile)$/.test(file),
)

/** The paths below docs that a file names, with their anchors. Addresses of other sites are left out. */
function findDocsPaths(file: string): string[] {
  const text = readFileSync(join(root, file), 'utf8')
    .replaceAll(/https?:\/\/\S+/g, '')
    // An alert's link is a template that ends after the folder.
    .replaceAll('" }}/', '/')
  return text.match(/(?<![\w-]|test\/)docs(\/\w[\w-]*)+(\.md(#[\w-]+)?|(?![\w$/-]|\.\w))/g) ?? []
}

test('every page and heading that code, messages, templates, alerts and the chart name exists', () => {
  expect(findDocsPaths('deploy/prometheus/alerts.rules.yml')).toContain(
    'docs/operations/runbooks/CeleriacNoWorker.md',
  )
  const faults = sources.flatMap((file) =>
    findDocsPaths(file)
      .flatMap((target) => faultOf('README.md', target) ?? [])
      .map((fault) => `${file}: ${fault}`),
  )
  expect(faults).toEqual([])
})

const below = (folder: string): string[] => pages.filter((page) => page.startsWith(folder))

test.each([
  ['README.md', ['docs/README.md']],
  ['docs/README.md', userPages.filter((page) => !/\/runbooks\/Celeriac|\/api\//.test(page))],
  ['docs/reference/api.md', below('docs/reference/api/')],
  ['docs/operations/runbooks/README.md', below('docs/operations/runbooks/')],
  ['docs/contributing/README.md', below('docs/contributing/')],
])('%s links to each of its pages', (index, expected) => {
  const linked = new Set(linksOf(index).map((target) => join(dirname(index), target.replace(/#.*/, ''))))
  expect(expected.filter((page) => page !== index && !linked.has(page))).toEqual([])
})
