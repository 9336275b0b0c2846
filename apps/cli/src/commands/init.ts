import { Argument } from 'commander'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { withJson, type AddCommands, printResult } from '../cli.ts'
import { refuseExisting, shellWord, writeNewFile } from './new-file.ts'

const folder = join(import.meta.dirname, '../../templates')

/** The sample data of each template, and the id under which its document reads it. */
const templates = {
  credit: { sample: 'credit', id: 1001 },
  iris: { sample: 'iris', id: 1002 },
  regression: { sample: 'wine', id: 1003 },
  clustering: { sample: 'iris', id: 1004 },
  promote: { sample: 'credit', id: 1005 },
  nightly: { sample: 'credit', id: 1006 },
} as const

export const initCommand: AddCommands = (program, { io }) => {
  withJson(program.command('init'))
    .description('create a starter DAG document with sample data')
    .addArgument(
      new Argument(
        '<template>',
        'credit is binary classification, iris is multiclass, promote retrains against the champion, nightly scores with it',
      ).choices(Object.keys(templates)),
    )
    .argument('[directory]', 'directory for the two files', '.')
    .action(async (name: keyof typeof templates, directory: string, flags: { readonly json?: boolean }) => {
      const { sample, id } = templates[name]
      const [document, data] = [join(directory, `${name}.yaml`), join(directory, `${name}.csv`)]
      refuseExisting(document)
      refuseExisting(data)
      await writeNewFile(document, await readFile(join(folder, `${name}.yaml`)))
      await writeNewFile(data, gunzipSync(await readFile(join(folder, `${sample}.csv.gz`))))
      printResult(io, flags, { document, data, dataset_id: id }, () => [
        `wrote ${document} and ${data}`,
        '',
        'Next, with a platform running (celeriac standalone, in another terminal):',
        `  celeriac datasets add ${shellWord(data)} --id ${id}`,
        `  celeriac run ${shellWord(document)} --watch`,
        '',
        ...(name === 'nightly'
          ? ['It needs the model credit@champion, which the template promote trains.']
          : []),
        'For your own data, change dataset and the column names in the document.',
      ])
    })
}
