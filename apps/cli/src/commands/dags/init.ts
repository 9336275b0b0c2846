import { Argument } from 'commander'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { printResult, type AddCommands } from '../../cli.ts'
import { usageFault } from '../../cli-fault.ts'
import { defineCommand } from '../../define-command.ts'
import { writeMonitoring } from '../../project/write-monitoring.ts'
import { writeProject } from '../../project/write-project.ts'
import { refuseExisting, shellWord, writeNewFile } from './new-file.ts'

const folder = join(import.meta.dirname, '../../../templates')

/** The sample data of each template. Only `--json` shows the id, because released scripts upload the data under it. */
const templates = {
  credit: { sample: 'credit', id: 1001 },
  iris: { sample: 'iris', id: 1002 },
  regression: { sample: 'wine', id: 1003 },
  clustering: { sample: 'iris', id: 1004 },
  promote: { sample: 'credit', id: 1005 },
  nightly: { sample: 'credit', id: 1006 },
} as const

const labelColumns = { credit: 'next_month', iris: 'category', wine: 'quality' }

export const initCommand: AddCommands = (program, { io }) => {
  defineCommand(program, 'init', { group: 'Runs', json: 'template' })
    .description(
      'create a starter DAG document with sample data, a project to deploy from git, or files for monitoring',
    )
    .firstScreen(4, 'write a DAG or a project to start from')
    .synonyms('new', 'create')
    .examples(
      'celeriac init credit',
      'celeriac init clustering flowers',
      'celeriac init project shop',
      'celeriac init monitoring ops',
    )
    .jsonWith('--data-only', 'templateData')
    .jsonWith('--from', 'templateDocument')
    .jsonWith('<project>', 'createdProject')
    .jsonWith('<monitoring>', 'monitoringFiles')
    .addArgument(
      new Argument(
        '<template>',
        'credit is binary classification, iris is multiclass, promote trains a champion, nightly scores with it, project has targets, tests and a CI job, monitoring has alerts, dashboards and runbooks',
      ).choices([...Object.keys(templates), 'project', 'monitoring']),
    )
    .argument('[directory]', 'directory for the files', '.')
    .option('--data-only', 'write the sample data without the document')
    .option('--from <file>', 'with promote: retrain weekly from this document of celeriac train --save')
    .action(
      async (
        name: keyof typeof templates | 'project' | 'monitoring',
        directory: string,
        flags: { readonly json?: boolean; readonly dataOnly?: boolean; readonly from?: string },
      ) => {
        if (flags.from !== undefined) {
          if (name !== 'promote' || flags.dataOnly)
            throw usageFault(`use --from as in: celeriac init promote --from ${shellWord(flags.from)}`)
          const { createPromoteDocument } = await import('./promote-document.ts')
          const { file: document, text } = await createPromoteDocument(flags.from, directory)
          refuseExisting(document)
          await writeNewFile(document, text)
          return printResult(io, flags, { document }, () => [
            `wrote ${document}; it retrains on Mondays at 06:00 UTC while celeriac standalone is running`,
            `next: celeriac run ${shellWord(document)} --watch`,
          ])
        }
        if (flags.dataOnly && !(name in templates))
          throw usageFault(
            `${name === 'project' ? 'a project' : name} has no sample data; use --data-only with another template, such as iris`,
          )
        if (name === 'monitoring') {
          const written = await writeMonitoring(directory)
          return printResult(io, flags, written, () => [
            `wrote ${written.files.length} files to prometheus, grafana and runbooks in ${directory}`,
            `next: name your targets, your token's file and the address of the runbooks in ${join(directory, 'prometheus/prometheus.yml')},`,
            `and the address of Prometheus and the folder of the dashboards in ${join(directory, 'grafana/provisioning')}`,
          ])
        }
        if (name === 'project') {
          const written = await writeProject(directory)
          return printResult(io, flags, written, () => [
            ...written.files.map((file) => `wrote ${file}`),
            '',
            'Next:',
            `  celeriac validate ${shellWord(directory)} --strict`,
            `  python -m pytest ${shellWord(directory)}`,
            `  celeriac apply ${shellWord(directory)} --dry-run`,
            '',
            'The tests need pytest and the Python SDK. The last command needs a platform (celeriac standalone).',
          ])
        }
        const { sample, id } = templates[name]
        const [document, data] = [join(directory, `${name}.yaml`), join(directory, `${name}.csv`)]
        if (!flags.dataOnly) refuseExisting(document)
        refuseExisting(data)
        await writeNewFile(data, gunzipSync(await readFile(join(folder, `${sample}.csv.gz`))))
        if (flags.dataOnly)
          return printResult(io, flags, { data, dataset_id: id }, () => [
            `wrote ${data}`,
            '',
            'Next:',
            `  celeriac train ${shellWord(data)} --target ${labelColumns[sample]} --deploy ${sample}`,
          ])
        await writeNewFile(document, await readFile(join(folder, `${name}.yaml`)))
        printResult(io, flags, { document, data, dataset_id: id }, () => [
          `wrote ${document} and ${data}`,
          '',
          'Next:',
          `  celeriac run ${shellWord(document)} --watch`,
          '',
          ...(name === 'nightly'
            ? [
                'It needs the model credit@champion, which the template promote trains.',
                'Its schedule fires only while a platform is running (celeriac standalone).',
              ]
            : []),
          'For your own data, change path and the column names in the document.',
        ])
      },
    )
}
