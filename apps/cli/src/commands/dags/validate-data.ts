import type { PreviewView } from '@celeriac/contracts'
import { printJson, type Cli, type RemoteFlags } from '../../cli.ts'
import { connect } from '../../client/connect.ts'
import type { Io } from '../../io.ts'
import { legible } from '../../output/legible.ts'
import { problemCount, problemLines } from '../../output/problem-lines.ts'
import { submitDocument } from '../../steps/submit-document.ts'
import type { ParamFlags } from '../options.ts'

export interface DataFlags extends RemoteFlags, ParamFlags {
  readonly data?: boolean
  readonly strict?: boolean
  readonly rows?: number
  readonly runCode?: boolean
  readonly columns?: boolean
}

type Operator = PreviewView['operators'][number]

/** `validate --data`. A document that could not be checked with data never ends with 0. */
export async function validateWithData(
  file: string,
  flags: DataFlags,
  { io, end }: Pick<Cli, 'io' | 'end'>,
): Promise<void> {
  const client = await connect(flags)
  const { runCode: code = false, rows, param: parameters } = flags
  const submission = { client, io, flags: { ...flags, syntaxCheck: false, plan: !code, draft: true } }
  const { warnings: problems, ...answer } = await submitDocument(file, submission, async (text) => {
    const preview = (): Promise<PreviewView> => client.previewDag(text, { parameters, rows, code })
    let found = await preview()
    // The server waits for a while before each of these answers.
    for (let shown = ''; found.unchecked?.code === 'python_pending'; found = await preview()) {
      if (found.unchecked.message !== shown) io.err(legible(found.unchecked.message))
      shown = found.unchecked.message
    }
    // The files of a step are uploaded only if it runs.
    return { ...found, warnings: found.problems.filter((each) => code || each.code !== 'unknown_bundle') }
  })
  const { unchecked, operators } = answer
  const valid = problems.every(({ severity }) => severity !== 'error' && flags.strict !== true)
  const isUsersFault = unchecked?.code === 'parameters' || unchecked?.code === 'too_large'
  if (!valid || isUsersFault) end('invalid')
  else if (unchecked !== null) end('unavailable')
  if (flags.json === true) return printJson(io, { ...answer, valid, problems })
  const width = Math.max(0, ...operators.map(({ id }) => id.length))
  for (const operator of operators)
    for (const line of operatorLines(operator, width, flags.columns === true, io)) io.out(line)
  for (const line of problemLines(problems, file, io)) io.out(line)
  if (!valid) return io.out(`${io.paint('red', '✗ not valid')}: ${problemCount(problems)}`)
  if (unchecked !== null)
    return io.out(`${io.paint('yellow', '? not checked with data')}: ${legible(unchecked.message)}`)
  const previewed = operators.filter(({ state }) => state === 'previewed').length
  const share = `${previewed} of ${operators.length} operator${operators.length === 1 ? '' : 's'} previewed`
  io.out(`${io.paint('green', '✓ valid')}: ${share}, ${problemCount(problems)}`)
}

function operatorLines(
  { id, state, reason, outputs }: Operator,
  width: number,
  listsColumns: boolean,
  io: Io,
) {
  const name = legible(id).padEnd(width)
  if (state === 'failed') return [`${io.paint('red', '✗')} ${name}  failed`]
  if (state === 'skipped') {
    const advice = reason?.code === 'needs_code' ? ' (--run-code)' : ''
    return [io.paint('dim', `- ${name}  skipped: ${reason?.message}${advice}`)]
  }
  const shapes = outputs.map(({ type, columns, row_count: count, is_sample: isSample, is_exact: isExact }) =>
    columns === null
      ? type.toLowerCase()
      : `${count} ${isSample ? 'sample ' : ''}rows × ${columns.length} columns${isExact ? '' : ' (a run may have others)'}`,
  )
  if (outputs.some((each) => each.may_lack_matches === true)) shapes.push('gaps may come from sampling')
  const listed = outputs.flatMap(({ port, columns }) =>
    listsColumns && columns !== null
      ? [legible(`    output ${port}: ${columns.map((each) => `${each.name} (${each.type})`).join(', ')}`)]
      : [],
  )
  return [`${io.paint('green', '✓')} ${name}  ${shapes.join('; ')}`.trimEnd(), ...listed]
}
