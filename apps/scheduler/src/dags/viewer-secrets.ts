/** Viewers do not get the secrets that an author has written into a document or its code. Editors need them to save it again. */
import { encodeBundle, openFile, type findDeploymentFiles } from '@celeriac/artifacts'
import type { BundleFiles, DagView } from '@celeriac/contracts'
import {
  AppError,
  hasStoredSecrets,
  hideStoredSecrets,
  mayUse,
  type JsonObject,
  type Store,
} from '@celeriac/core'
import { hideDocumentSecrets } from '@celeriac/dag'
import { hideBundleSecrets } from '@celeriac/workflows'
import { json } from 'node:stream/consumers'
import type { Caller } from '../http/caller.ts'
import type { Route } from '../http/route.ts'

const mayEdit = (caller: Caller | null): boolean => caller !== null && mayUse(caller, 'editor')

export function dagFor(caller: Caller | null, dag: DagView): DagView {
  const hidden = mayEdit(caller) ? null : hideDocumentSecrets(dag)
  return hidden === null ? dag : { ...hidden, secrets_hidden: true }
}

export function filesFor(
  caller: Caller | null,
  files: BundleFiles,
): { files: BundleFiles; secrets_hidden?: true } {
  const hidden = mayEdit(caller) ? null : hideBundleSecrets(files)
  return hidden === null ? { files } : { files: hidden, secrets_hidden: true }
}

/** Throws AUTH_FORBIDDEN. A search cannot find every secret in files that were never meant to be shared. */
export async function requireScreened(
  caller: Caller | null,
  bundleId: string,
  store: Pick<Store, 'isUnscreenedBundle'>,
): Promise<void> {
  if (mayEdit(caller) || !(await store.isUnscreenedBundle(bundleId))) return
  throw new AppError(
    'AUTH_FORBIDDEN',
    'this code may have been packed with files that git ignores, so only an editor may read it',
  )
}

/** The fields in which runs and schedules repeat values of their document. */
const quotingFields = new Set(['parameters', 'resolved', 'changes', 'item'])

/** These hold results, whose keys the user's code chooses. */
const resultFields = new Set(['values', 'returned', 'details'])

function hideQuoted(value: unknown, name = ''): unknown {
  if (quotingFields.has(name)) return hideStoredSecrets(value)
  if (resultFields.has(name)) return value
  if (Array.isArray(value)) return value.map((item) => hideQuoted(item))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, hideQuoted(part, key)]))
}

export const quotedFor = <T>(caller: Caller | null, view: T): T =>
  mayEdit(caller) ? view : (hideQuoted(view) as T)

export const hideQuotedSecrets = <R extends Route>(routes: readonly R[]): R[] =>
  routes.map((route): R => ({
    ...route,
    async handle(input, deps) {
      const answer = await route.handle(input, deps)
      return answer.body === undefined ? answer : { ...answer, body: quotedFor(input.caller, answer.body) }
    },
  }))

/** A model carries the code of the Python operators that it repeats, and would not work without its secrets. */
export async function requireReadableCode(
  caller: Caller | null,
  files: Awaited<ReturnType<typeof findDeploymentFiles>>,
  store: Store,
): Promise<void> {
  if (mayEdit(caller)) return
  // A pickle cannot be searched for secrets.
  if (files.some(({ name }) => name === 'imported.object.zip' || name === 'imported.step.tar'))
    throw new AppError('AUTH_FORBIDDEN', 'the model holds Python code, so only an editor may download it')
  for (const file of files.filter(({ name }) => /^transform-\d+\.json$/.test(name))) {
    const { state } = (await json((await openFile(file)).content)) as { state?: { source?: JsonObject } }
    const { files: bundle = {}, ...source } = state?.source ?? {}
    if (hasStoredSecrets(source) || hideBundleSecrets(bundle as BundleFiles) !== null)
      throw new AppError(
        'AUTH_FORBIDDEN',
        "the model's Python code seems to hold a secret, so only an editor may download it",
      )
    if (Object.keys(bundle as BundleFiles).length > 0)
      await requireScreened(caller, encodeBundle(bundle as BundleFiles).id, store)
  }
}
