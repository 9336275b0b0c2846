/**
 * The headline benchmark: `npm run bench headline`. It runs other benchmarks, prints their JSON lines, and writes one
 * table into docs/benchmarks.md and its summary into README.md. If one of them fails, it prints the remaining rows and writes nothing.
 *
 *   --quick    tries the command with one small round of each, and writes the two pages to results/ instead
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, cpus } from 'node:os'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { parseArgs } from 'node:util'
import { format } from 'oxfmt'
import { parts, type Line, type Part } from './headline/parts.ts'
import { renderTable, replaceTable, summarizeTable, type Row } from './headline/table.ts'

const { values } = parseArgs({ options: { quick: { type: 'boolean', default: false } } })
const root = join(import.meta.dirname, '../../..')
// Without cached bytecode, a peer's script would compile pandas in every round, which flatters Celeriac.
delete process.env['PYTHONDONTWRITEBYTECODE']

const say = (text: string): void =>
  console.error(`\nheadline, ${(process.uptime() / 60).toFixed(1)} min: ${text}`)

/** Runs a benchmark through the launcher, which installs its peers. All of them inherit the same servers. */
async function runPart(part: Part): Promise<readonly Line[]> {
  const options = { ...part.options, ...(values.quick && { ...part.quick, rounds: 1 }) }
  const args = Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)])
  say(`${parts.indexOf(part) + 1} of ${parts.length}, npm run bench ${part.program} -- ${args.join(' ')}`)
  const child = spawn(process.execPath, [join(root, 'scripts/bench.mjs'), part.program, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const printed: string[] = []
  createInterface(child.stdout).on('line', (text) => {
    console.log(text)
    printed.push(text)
  })
  await once(child, 'close')
  if (child.exitCode !== 0) throw new Error(`it ended with ${child.exitCode ?? child.signalCode}`)
  return printed.filter((text) => text.startsWith('{"bench"')).map((text) => JSON.parse(text) as Line)
}

function describeRun(): string {
  const day = new Date().toISOString().slice(0, 10)
  const processor = cpus()[0]?.model.replaceAll(/\((R|TM)\)| Processor| CPU/g, '') ?? 'unknown processor'
  return [
    ...(values.quick ? ['This is a quick run, far smaller than the rows say.'] : []),
    `Measured on ${day} on one machine: ${availableParallelism()} cores, ${processor}, Node.js ${process.versions.node}.`,
    "Figures are medians of the rounds. The ratio is Celeriac's figure divided by the peer's, and the spread is its range over the rounds.",
  ].join('\n')
}

const fillPages = (table: string, summary: string) =>
  Object.entries({ 'README.md': summary, 'docs/benchmarks.md': table }).map(([page, text]) => ({
    // The site and the check of links would take any Markdown file for a page.
    path: values.quick ? join('test/bench/results', `${basename(page)}.txt`) : page,
    text: replaceTable(readFileSync(join(root, page), 'utf8'), text),
  }))

// A page without markers should fail before the long run.
fillPages('', '')
const rows: Row[] = []
const failed: string[] = []
for (const part of parts) {
  try {
    rows.push(...part.readRows(await runPart(part)))
  } catch (error) {
    failed.push(part.program)
    say(`${part.program} failed: ${String(error)}`)
  }
}
const table = (await format('table.md', `${describeRun()}\n\n${renderTable(rows)}`)).code.trim()
console.error(`\n${table}`)
if (failed.length > 0) {
  say(`wrote nothing, because ${failed.join(', ')} failed`)
  process.exitCode = 1
} else {
  const filled = fillPages(table, (await format('table.md', summarizeTable(table))).code.trim())
  for (const { path, text } of filled) writeFileSync(join(root, path), text)
  say(`wrote ${filled.map(({ path }) => path).join(' and ')}`)
}
