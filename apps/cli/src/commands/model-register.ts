import { submittedTaskSchema } from '@celeriac/contracts/http'
import type { Command } from 'commander'
import { basename } from 'node:path'
import { withServer, type Cli, type RemoteFlags } from '../cli.ts'
import { aboutFile } from '../cli-fault.ts'
import type { ApiClient } from '../client/api-client.ts'
import { connect } from '../client/connect.ts'
import { openModelFile } from '../client/model-file.ts'
import { uploadDataset } from '../datasets/upload-dataset.ts'
import type { Io } from '../io.ts'
import { uploadProgress } from '../output/upload-progress.ts'
import { collect } from '../setting-options.ts'
import { showSubmitted } from './train.ts'

interface RegisterFlags extends RemoteFlags {
  readonly alias?: string
  readonly description?: string
  readonly sample?: string
  readonly expect?: string
  readonly tolerance?: string
  readonly input?: readonly string[]
  readonly class?: readonly string[]
  readonly positive?: string
  readonly allowOtherVersion?: boolean
  readonly idempotencyKey?: string
}

export function addRegisterCommand(models: Command, cli: Cli): void {
  withServer(models.command('register'))
    .description('upload a model that was trained elsewhere, and wait until it is a version')
    .argument('<name>', 'name of the model')
    .argument('<file>', 'skops, joblib, ONNX, XGBoost or LightGBM file, or an MLflow model directory')
    .option('--sample <table>', 'rows to try the model on: a file, or the id of a data set')
    .option('--expect <column>', 'column of the sample with the answers that the model must give')
    .option('--tolerance <number>', 'largest difference from an expected number (default: 0.00001)')
    .option(
      '--input <name[:type]>',
      'an input: number, string, boolean or datetime; repeat for more',
      collect,
    )
    .option('--class <name>', 'name of a class; repeat in the order of the probabilities', collect)
    .option('--positive <class>', 'class of predict_probability (default: the second of two)')
    .option('--allow-other-version', 'take a model that another version of its library has saved')
    .option('--alias <alias>', 'alias to move to the new version (default: candidate)')
    .option('--description <text>', 'stored with the version')
    .option('--idempotency-key <key>', 'makes a repeated submission safe; give the sample by id')
    .action(async (name: string, path: string, flags: RegisterFlags) => {
      const file = await openModelFile(path)
      const client = await connect(flags)
      const query = { ...queryOf(flags), sample: await sampleId(client, flags.sample, cli.io) }
      const progress = uploadProgress({ name: basename(path), bytes: file.bytes }, cli.io)
      const content = { type: 'application/octet-stream', data: progress.through(file.chunks()) }
      const task = await client
        .post(`/api/v1/models/${encodeURIComponent(name)}/versions`, submittedTaskSchema, {
          query,
          idempotencyKey: flags.idempotencyKey,
          content: file.isSizeExact ? { ...content, bytes: file.bytes } : content,
          timeoutMs: null,
        })
        .finally(() => progress.end())
      await showSubmitted(client, task, cli, { ...flags, watch: true })
    })
}

const queryOf = (flags: RegisterFlags) => ({
  alias: flags.alias,
  description: flags.description,
  expect: flags.expect,
  tolerance: flags.tolerance,
  input: flags.input,
  class: flags.class,
  positive: flags.positive,
  allow_other_version: flags.allowOtherVersion,
})

/** A file becomes a data set first, so that it is read as every other table is. */
async function sampleId(client: ApiClient, sample: string | undefined, io: Io): Promise<string | undefined> {
  if (sample === undefined || /^\d+$/.test(sample)) return sample
  return String((await aboutFile(sample, uploadDataset(client, sample, {}, io))).id)
}
