import { bundleKey, encodeBundle, guard, openStore, readBundle } from '@celeriac/artifacts'
import {
  bundleBodySchema,
  bundleIdSchema,
  bundleSchema,
  maxBundleBytes,
  maxBundleFiles,
  uploadedBundleSchema,
} from '@celeriac/contracts'
import { AppError, type Store } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import { z } from 'zod'
import { defineRoute, type Route } from '../http/route.ts'
import { admitCode, type CodeGateDeps } from './code-gate.ts'
import { filesFor, requireScreened } from './viewer-secrets.ts'

export interface BundleDeps extends CodeGateDeps {
  readonly store: Pick<Store, 'noteLooseFile' | 'isUnscreenedBundle'>
}

/** Each file takes a comma, and a bracket if it is sent as base64. The schema counts exactly. */
const maxParts = {
  count: 2 * maxBundleFiles + 1,
  message: `a bundle has 1 to ${maxBundleFiles} files; install libraries through requirements`,
}

const uploaded = { schema: uploadedBundleSchema, location: 'The bundle' }

const exampleId = 'e012efd09baa97259ab621ac13c7d9e6423feb08be2b304c03a13548b611084b'
const exampleFiles = { 'steps/clean.py': 'def run(inputs, params):\n    return inputs[0].dropna()\n' }

export const bundleRoutes: readonly Route<BundleDeps>[] = [
  defineRoute('POST /api/v1/bundles', {
    operationId: 'uploadBundle',
    reads: 'shared',
    summary: 'Stores the files of Python operators; the same files again give the same id.',
    description: `A bundle has up to ${maxBundleFiles} files and ${maxBundleBytes / 1_048_576} MiB of JSON. A new one needs the role that \`CELERIAC_CODE_ROLE\` names.`,
    access: 'editor',
    // A bundle is named by its content.
    ownership: 'unowned',
    audit: 'in_handler',
    body: jsonBody(bundleBodySchema, { maxBytes: maxBundleBytes, maxParts }),
    answers: {
      201: { description: 'A new bundle', ...uploaded },
      200: { description: 'The bundle that already had these files', ...uploaded },
    },
    errors: ['AUTH_FORBIDDEN', 'STORE_FULL'],
    examples: {
      BundleBody: { files: exampleFiles },
      UploadedBundle: { id: exampleId, files: Object.keys(exampleFiles) },
    },
    async handle(input, deps) {
      const { id, paths, json } = encodeBundle(input.body.files)
      // A known bundle brings no code, so an editor can submit an unchanged project with the same command as its author.
      const isNew = (await readBundle(deps.artifacts, id)) === null
      if (isNew) {
        const summary = 'these files are new or changed Python code'
        const details = { files: paths.length }
        await admitCode({ action: 'bundle.upload', target: id, details, summary }, input, deps)
      }
      // Retention finds bundles only by this note.
      await deps.store.noteLooseFile({ kind: 'bundle', key: id })
      if (isNew) await guard(() => openStore(deps.artifacts.root).put(bundleKey(id), json))
      return {
        status: isNew ? 201 : 200,
        headers: { location: `/api/v1/bundles/${id}` },
        body: { id, files: paths },
      }
    },
  }),
  defineRoute('GET /api/v1/bundles/{id}', {
    operationId: 'getBundle',
    reads: 'shared',
    summary: 'The files of a bundle.',
    access: 'viewer',
    params: z.object({ id: bundleIdSchema.describe('The SHA-256 that the upload returned.') }),
    answers: { 200: { description: 'The bundle', schema: bundleSchema } },
    errors: ['NOT_FOUND_BUNDLE'],
    examples: { Bundle: { id: exampleId, files: exampleFiles } },
    async handle({ params: { id }, caller }, { artifacts, store }) {
      await requireScreened(caller, id, store)
      const files = await readBundle(artifacts, id)
      if (files !== null) return { status: 200, body: { id, ...filesFor(caller, files) } }
      throw new AppError('NOT_FOUND_BUNDLE', 'there is no such bundle', { details: { bundle: id } })
    },
  }),
]
