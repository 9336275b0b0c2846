import type { Client } from '@celeriac/client'
import type { SubmittedTaskView } from '@celeriac/contracts/http'
import { mkdir } from 'node:fs/promises'
import { dirname, relative } from 'node:path'
import type { RemoteFlags } from '../../cli.ts'
import { findLinked, findOwnDataDir, linkFile } from '../../datasets/link-file.ts'
import type { Io } from '../../io.ts'
import { oneLine } from '../../output/legible.ts'
import { shellWord, writeNewFile } from '../dags/new-file.ts'

/** Writes the DAG of a training. If that read a file, the DAG names its path, and the file is linked where possible. */
export async function saveTraining(
  client: Client,
  { dag_source: source, dag_name: name }: SubmittedTaskView,
  { file, dataset }: { readonly file: string | undefined; readonly dataset: number },
  flags: RemoteFlags & { readonly save?: string },
  io: Io,
): Promise<void> {
  const { save } = flags
  if (save === undefined) return
  if (source === undefined)
    return io.err(`the server sent no DAG; get it with: celeriac dags show ${shellWord(name)} --source`)
  let text = source
  if (file !== undefined) {
    const copy = await client.getDataset(dataset)
    const options: Record<string, string | string[]> = {}
    for (const { name: key, value } of copy.reading?.options ?? [])
      options[key] = options[key] === undefined ? value : [options[key], value].flat()
    const upload = Object.keys(options).length === 0 ? null : options
    const path = relative(dirname(save), file).replaceAll('${{', () => '$${{')
    const rename = Object.keys(copy.rename).length === 0 ? null : copy.rename
    const params = Object.entries({ path, refresh: true, upload, rename }).filter(
      ([, value]) => value !== null,
    )
    const read = params.map(([key, value]) => `${key}: ${JSON.stringify(value)}`).join(', ')
    const withPath = source.replace(/dataset: \d+/, () => read)
    const home = await findOwnDataDir(client, flags)
    const request = home === null ? null : { client, home, file, upload }
    if (request !== null && (await findLinked(request)) === undefined) await linkFile(request, copy, io)
    await mkdir(dirname(save), { recursive: true })
    const { findDataFiles } = await import('../../steps/data-files.ts')
    const refusal = findDataFiles({ text: withPath, file: save }, home)[0]?.refusal ?? null
    if (refusal === null) text = withPath
    else
      io.err(
        oneLine(
          `${file} ${refusal}, so the DAG reads a copy; update it with: celeriac datasets add ${shellWord(file)} --id ${dataset} --replace`,
        ),
      )
  }
  await writeNewFile(save, text)
  if (flags.json !== true)
    io.out(oneLine(`saved the DAG; edit it, then run: celeriac run ${shellWord(save)} --watch`))
}
