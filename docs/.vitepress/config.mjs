// The documentation site. It is built from the Markdown files of the whole repository, so that their links work both
// here and in a repository browser. The sidebar is the list of pages in docs/README.md.
import { cpSync, existsSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, posix, relative, resolve } from 'node:path'
import { defineConfig } from 'vitepress'
import { anchorOf } from '../../scripts/reference/markdown.mjs'

const docs = join(import.meta.dirname, '..')
const root = join(docs, '..')

const toRoute = (page) => page.replace(/(^|\/)README\.md$/, '$1index.md')

function readSidebar() {
  const [, ...sections] = readFileSync(join(docs, 'README.md'), 'utf8').split(/^## /m)
  // The section of questions is a table, and lists no pages of its own.
  const lists = sections.filter((section) => /^- /m.test(section))
  return lists.map((section, index) => ({
    text: section.split('\n')[0],
    collapsed: index > 0,
    items: [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(([, text, page]) => ({
      text,
      link: toRoute(posix.join('/docs', page)),
    })),
  }))
}

/** Source files that pages link to. The site serves them as plain text. */
const linkedFiles = new Set()

function rewriteLink(token, closing, page) {
  const [, path, hash] = /^([^#]*)(.*)$/.exec(token.attrGet('href'))
  if (path === '' || /^[a-z]+:/.test(path)) return
  let target = resolve(root, dirname(page), decodeURIComponent(path))
  // A missing target stays as it is, and fails the build as a dead link.
  if (!existsSync(target)) return
  if (statSync(target).isDirectory()) target = join(target, 'README.md')
  const file = relative(root, target)
  // The site has no folder listings, so such a link becomes plain text.
  if (!existsSync(target)) {
    for (const each of [token, closing]) Object.assign(each, { type: 'folder', tag: 'span', attrs: null })
    return
  }
  if (file.endsWith('.md')) return token.attrSet('href', `/${toRoute(file)}${hash}`)
  linkedFiles.add(file)
  token.attrSet('href', `/${file}.txt`)
  token.attrSet('target', '_self')
}

function adaptMarkdown(markdown) {
  markdown.core.ruler.push('repository-links', ({ tokens, env }) => {
    const marks = tokens
      .flatMap(({ children }) => children ?? [])
      .filter(({ type }) => type.startsWith('link_'))
    for (let index = 0; index < marks.length; index += 2)
      rewriteLink(marks[index], marks[index + 1], env.relativePath ?? '')
  })
  // Vue would evaluate the `${{ … }}` references of DAG documents, and parse placeholders such as <name> as tags.
  for (const rule of ['text', 'code_inline']) {
    const render = markdown.renderer.rules[rule]
    markdown.renderer.rules[rule] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;')
  }
  markdown.renderer.rules.html_inline = (tokens, index) =>
    /^<\/?(a|br)\b/.test(tokens[index].content)
      ? tokens[index].content
      : markdown.utils.escapeHtml(tokens[index].content)
}

/** Pages outside this folder cannot resolve Vue at build time. Their server bundle runs inside it, where Node.js can. */
const externalVue = {
  name: 'external-vue',
  enforce: 'pre',
  resolveId: (id, _importer, { ssr }) => (ssr && /^vue($|\/)/.test(id) ? { id, external: true } : null),
}

/**
 * Keeps names such as AUTH_TOKEN_MISSING whole. A page also indexes their endings, so that TOKEN_MISSING finds it. A
 * query has no `field`. VitePress sends this function to the browser as text, so it cannot use anything around it.
 *
 * @param {string} text @param {string} [field]
 */
function splitSearchTerms(text, field) {
  const words = text.match(/[\p{L}\p{N}_]+/gu) ?? []
  if (field === undefined) return words
  return words.flatMap((word) => word.split('_').map((_, index, parts) => parts.slice(index).join('_')))
}

/**
 * Ranks the pages that explain an error code above the many routes that only list it. It is also sent as text.
 *
 * @param {string} id @param {string} term
 */
function weighPage(id, term) {
  return /^(?!celeriac_)\w+_/.test(term) && /\/(troubleshooting|reference\/errors)\./.test(id) ? 3 : 1
}

export default defineConfig({
  title: 'Celeriac',
  description: 'A task queue and DAG engine that speaks Celery’s wire protocol',
  srcDir: '..',
  rewrites: toRoute,
  // Examples refer to servers on the reader's own machine.
  ignoreDeadLinks: 'localhostLinks',
  markdown: { anchor: { slugify: anchorOf }, attrs: { disable: true }, config: adaptMarkdown },
  themeConfig: {
    nav: [
      { text: 'Get started', link: '/docs/getting-started/install' },
      { text: 'All pages', link: '/docs/' },
      { text: 'Changelog', link: '/CHANGELOG' },
    ],
    sidebar: readSidebar(),
    search: {
      provider: 'local',
      options: {
        miniSearch: { options: { tokenize: splitSearchTerms }, searchOptions: { boostDocument: weighPage } },
      },
    },
    outline: [2, 3],
  },
  vite: { plugins: [externalVue] },
  buildEnd({ outDir }) {
    for (const file of linkedFiles) cpSync(join(root, file), join(outDir, `${file}.txt`))
  },
})
