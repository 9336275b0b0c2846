import type { Client, QueryOf } from '@celeriac/client'
import type { Command } from 'commander'
import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import type { Cli, RemoteFlags } from '../../cli.ts'
import { withPlatform } from '../../client/with-platform.ts'
import { openModelFile } from '../../client/model-file.ts'
import { provideFile } from '../../datasets/provide-file.ts'
import { defineClientCommand } from '../../define-command.ts'
import type { Io } from '../../io.ts'
import { uploadProgress } from '../../output/upload-progress.ts'
import { collect } from '../../setting-options.ts'
import { showSubmitted } from './train.ts'

interface RegisterFlags extends RemoteFlags {
  readonly alias?: string
  readonly description?: string
  readonly sample?: string
  readonly expect?: string
  readonly tolerance?: string
  readonly input?: readonly string[]
  readonly inputs?: string
  readonly strict?: boolean
  readonly class?: readonly string[]
  readonly positive?: string
  readonly threshold?: string
  readonly zeros?: string
  readonly flavor?: string
  readonly allowOtherVersion?: boolean
  readonly idempotencyKey?: string
}

export function addRegisterCommand(models: Command, cli: Cli): void {
  defineClientCommand(models, 'register', { json: 'task' })
    .description('upload a model trained elsewhere, and wait until it is registered')
    .commonOptions('--sample', '--expect', '--input', '--alias', '--description')
    .examples(
      'celeriac models register churn churn.skops --sample rows.csv --expect score',
      'celeriac models register churn mlflow-model/ --alias champion',
    )
    .jsonNote('The finished task.')
    .argument('<name>', 'name of the model')
    .argument('<file>', 'skops, joblib, ONNX, XGBoost or LightGBM file, or an MLflow model directory')
    .option('--sample <table>', 'sample rows to test the model on: a file, or the name or id of a data set')
    .option('--expect <column>', 'sample column that holds the expected predictions')
    .option('--tolerance <number>', 'maximum difference from an expected value (default: 0.00001)')
    .option(
      '--input <name[:type]>',
      'input column and its type (number, integer, string, boolean or datetime); repeatable',
      collect,
    )
    .option('--inputs <json>', 'rules for requests, as in deploy: {"plan":{"categories":["Basic","Gold"]}}')
    .option('--strict', 'make the version refuse a request instead of answering it with warnings')
    .option('--class <name>', 'class name; repeat in the order of the probabilities', collect)
    .option('--positive <class>', 'class that predict_probability refers to (default: the second of two)')
    .option('--threshold <probability>', 'predict the positive class at or above this probability')
    .option('--zeros <value|missing>', 'missing: for an XGBoost model that was trained on a sparse matrix')
    .option('--flavor <python_function>', 'run an MLflow model with its own code and requirements')
    .option(
      '--allow-other-version',
      'accept a model saved by a different version of its library or of Python',
    )
    .option('--alias <alias>', 'alias to move to the new version (default: candidate)')
    .option('--description <text>', 'stored with the version')
    .option(
      '--idempotency-key <key>',
      'submitting again with the same key starts nothing new; pass the sample by id',
    )
    .action(async (name: string, path: string, flags: RegisterFlags) => {
      const file = await openModelFile(path)
      await withPlatform(flags, cli, async (client) => {
        const query = { ...queryOf(flags), sample: await sampleId(client, flags.sample, cli.io) }
        const progress = await uploadProgress({ name: basename(path), bytes: file.bytes }, cli.io)
        const task = await client
          .importModel(name, file.chunks(), query as QueryOf<'importModel'>, {
            idempotencyKey: flags.idempotencyKey,
            size: file.isSizeExact ? file.bytes : undefined,
            onProgress: progress.show,
          })
          .finally(progress.end)
        await showSubmitted(client, task, cli, { ...flags, watch: true })
      })
    })
}

const queryOf = (flags: RegisterFlags) => ({
  alias: flags.alias,
  description: flags.description,
  expect: flags.expect,
  tolerance: flags.tolerance,
  input: flags.input,
  inputs: flags.inputs,
  strict: flags.strict,
  class: flags.class,
  positive: flags.positive,
  threshold: flags.threshold,
  zeros: flags.zeros,
  flavor: flags.flavor,
  allow_other_version: flags.allowOtherVersion,
})

/** A file becomes a data set first, so that it is read as every other table is. */
async function sampleId(client: Client, sample: string | undefined, io: Io): Promise<string | undefined> {
  if (sample === undefined || /^\d+$/.test(sample)) return sample
  // A missing path is reported as a missing file.
  if (!existsSync(sample) && !/[./]/.test(sample)) return sample
  return String((await provideFile(client, sample, { json: true }, io)).id)
}
