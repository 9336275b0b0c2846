import type { Client } from '@celeriac/client'
import type { ProblemView } from '@celeriac/contracts'
import { CliFault, toFault } from '../cli-fault.ts'
import { readInput } from '../commands/read-input.ts'
import type { Io } from '../io.ts'
import type { PackedDocument } from './pack-document.ts'

/** Packs the files that a document's Python and SQL operators name. Other documents do not pay for loading the parser. */
export async function packSteps(text: string, file: string): Promise<PackedDocument> {
  if (!/python|(execute|check)_sql/.test(text))
    return { text, bundles: new Map(), problems: [], relocate: (found) => found }
  const { packDocument } = await import('./pack-document.ts')
  return packDocument(text, file)
}

/** Compiles `FILE.py` or `FILE.py:NAME`. Returns null for any other file. */
export async function compileIfPython(file: string, io: Io): Promise<PackedDocument | null> {
  if (!/\.py(?::[\w-]+)?$/.test(file)) return null
  const { compilePythonDag } = await import('./compile-python-dag.ts')
  return compilePythonDag(file, io)
}

export interface Submission {
  readonly client: Client
  readonly io: Io
  readonly flags: { readonly json?: boolean; readonly plan?: boolean }
}

const mostListed = 8

/** Reads a document, uploads the files of its steps, and sends it. Problems refer to the lines of the user's file. */
export async function submitDocument<Answer extends object>(
  file: string,
  { client, io, flags }: Submission,
  send: (document: string) => Promise<Answer & { readonly warnings?: readonly ProblemView[] }>,
): Promise<Answer> {
  const { text, bundles, problems, relocate } =
    (await compileIfPython(file, io)) ?? (await packSteps(await readInput(file), file))
  if (problems.some(({ severity }) => severity === 'error'))
    throw Object.assign(new CliFault('invalid', 'the files of an operator cannot be packed', { problems }), {
      file,
    })
  try {
    // A plan stores nothing, and needs only the hashes.
    for (const { operator, files } of flags.plan === true ? [] : bundles.values()) {
      const paths = Object.keys(files)
      const more = paths.length > mostListed ? ` and ${paths.length - mostListed} more` : ''
      if (flags.json !== true)
        io.err(`${operator}: uploading ${paths.slice(0, mostListed).join(', ')}${more}`)
      await client.uploadBundle({ files })
    }
    const answer = await send(text)
    return answer.warnings === undefined
      ? answer
      : { ...answer, warnings: [...problems, ...relocate(answer.warnings)] }
  } catch (thrown) {
    const fault = toFault(thrown)
    throw Object.assign(fault, { file, problems: relocate(fault.problems) })
  }
}
