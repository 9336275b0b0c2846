/** Operators that a worker runs as an algorithm: `algo_name`, and the kinds that are short for one. */
import { isMapping, type JsonObject } from '@celeriac/core'
import { namesLike } from '../../manifest/algorithm-catalog.ts'
import type { AlgorithmManifest } from '../../manifest/manifest.ts'
import { suggestAlgorithm } from '../../manifest/suggest-algorithm.ts'
import { commandAlgorithm, manifestForOperator, pythonStepAlgorithm } from '../../steps/python-step.ts'
import { findReferenceFault } from '../../steps/step-connections.ts'
import { withSchemaDefaults } from '../../steps/step-schema.ts'
import { show, typeNameOf } from '../../values/show-value.ts'
import { canonicalTemplate } from '../context/operator-templates.ts'
import { parseReference } from '../context/references.ts'
import { templateValidator } from '../context/template-validator.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { converted } from '../problems/schema-problems.ts'
import { asMapping } from '../read-shape.ts'
import { present, type YamlMapping } from '../yaml/yaml-tree.ts'
import { checkParams } from './check-params.ts'
import { type OperatorContext, type OperatorSite, type OperatorWork, templatesIn } from './operator-site.ts'
import { refuseTaskKeys } from './read-plain-task.ts'

export function readAlgorithm(site: OperatorSite): OperatorWork {
  const { details, path, context, problems } = site
  refuseTaskKeys(details, path, problems)
  const algoName = readAlgoName(details, path, problems)
  const manifest = algoName === null ? null : findAlgorithm(algoName, path, context, problems)
  const written = readParamsAt('params', site)
  if (algoName === null || manifest === null) return { algoName: algoName ?? '' }
  const work = applyAlgorithm(
    { name: algoName, manifest, written, locate: (steps) => [...path, 'params', ...steps] },
    site,
  )
  if (manifest.algo_name !== pythonStepAlgorithm) return work
  for (const template of work.templates ?? []) {
    const message = findReferenceFault(written ?? {}, template)
    if (message !== null) problems.add({ code: 'invalid_value', message, path: [...path, ...template.path] })
  }
  return {
    ...work,
    manifest: manifestOfStep(manifest, details),
    params: withSchemaDefaults(work.params ?? {}),
  }
}

const callExamples = {
  command: '{ connection: dbt, args: [run] }',
  http: '{ connection: crm, method: POST, path: /refresh }',
}

/** Reads `command` or `http`. Its mapping holds the params of the algorithm of that name. */
export function readCall(kind: 'command' | 'http', site: OperatorSite): OperatorWork {
  const { details, problems } = site
  const path = [...site.path, kind]
  const value = present(details, kind)?.value ?? null
  if (!isMapping(value)) {
    const message = `${kind} must be a mapping such as ${callExamples[kind]}; the connection, which is set on a worker, names the ${kind === 'http' ? 'server' : 'program'}`
    problems.add({ code: 'wrong_type', message, path })
    return {}
  }
  const { args } = value
  if (kind === 'command' && typeof args === 'string' && parseReference(args) === null) {
    const suggestion = JSON.stringify(args.match(/(?:\$\{\{[^{}]*\}\}|\S)+/g) ?? [])
    const message = 'args must be a list with one item for each argument, because no shell splits it'
    problems.add({ code: 'wrong_type', message, path: [...path, 'args'], suggestion })
    return {}
  }
  const written = readParamsAt(kind, site)
  return applyBuiltin(kind, `algo_local_${kind}`, { written, locate: (steps) => [...path, ...steps] }, site)
}

interface WrittenParams {
  /** Null if they cannot be read, which was reported. */
  readonly written: JsonObject | null
  readonly locate: (steps: DocumentPath) => DocumentPath
}

/** Compiles the key `kind` of an operator to an algorithm that comes with Celeriac. */
export function applyBuiltin(
  kind: string,
  algoName: string,
  params: WrittenParams,
  site: OperatorSite,
): OperatorWork {
  const manifest = site.context.algorithms.get(algoName)
  if (manifest !== undefined) return applyAlgorithm({ name: kind, manifest, ...params }, site)
  const message = `this ${kind} needs the algorithm ${algoName}, which this installation does not have`
  site.problems.add({ code: 'unknown_algorithm', message, path: [...site.path, kind], atKey: true })
  return {}
}

function applyAlgorithm(
  {
    name,
    manifest,
    written,
    locate,
  }: WrittenParams & { readonly name: string; readonly manifest: AlgorithmManifest },
  site: OperatorSite,
): OperatorWork {
  const { validatorOf, scope, algorithms } = site.context
  const executor = defaultExecutor(manifest)
  if (written === null) return { algoName: name, manifest, executor }
  const source = {
    values: { params: written },
    manifest,
    locate: (steps: DocumentPath) => locate(steps.slice(1)),
  }
  const templates =
    templatesIn(source, site)?.map((template) =>
      canonicalTemplate(template, manifest, written, algorithms),
    ) ?? null
  if (manifest.algo_name === commandAlgorithm && (written['folder'] ?? written['bundle']) != null)
    // The folder is code, and anyone who may start a run chooses its values.
    for (const key of ['connection', 'folder', 'bundle'])
      if (templates?.some(({ path }) => path[1] === key) === true) {
        const message = `a command with a folder cannot have \${{ … }} in ${key}; write its value, or pass the reference in args`
        site.problems.add({ code: 'invalid_value', message, path: locate([key]) })
      }
  const plain = validatorOf(manifest)
  const validator = templates === null ? plain : templateValidator(plain, templates, scope)
  const params = checkParams(written, { name, manifest, validator, algorithms }, locate, site.problems)
  return { algoName: name, manifest, executor, params, templates }
}

/** The mapping under `key`, or an empty one if there is none. Returns null if it cannot be used, which was reported. */
export function readParamsAt(
  key: string,
  { details, path: base, context, problems }: OperatorSite,
): JsonObject | null {
  const node = present(details, key)
  if (node === undefined) return {}
  const path = [...base, key]
  const mapping = asMapping(node, path, key, problems)
  const limit = context.limits.paramsCharacters
  if (mapping !== null && mapping.weight > limit) {
    const message = `the parameters have more than ${limit} characters; put data into a data set`
    problems.add({ code: 'params_too_large', message, path, atKey: true })
    return null
  }
  return mapping === null || problems.isSpoiled(path) ? null : mapping.value
}

/** Reads the ports as written, because the check drops all parameters of an operator when one is wrong. */
function manifestOfStep(manifest: AlgorithmManifest, details: YamlMapping): AlgorithmManifest {
  const written = details.value['params']
  return isMapping(written) ? manifestForOperator(manifest, written) : manifest
}

function readAlgoName(details: YamlMapping, path: DocumentPath, problems: ProblemList): string | null {
  const value = details.entries.get('algo_name')?.node.value ?? null
  if (typeof value === 'string') return value
  const algoPath = [...path, 'algo_name']
  if (value === null) {
    problems.add({ code: 'missing_key', message: 'either algo_name or task is required', path: algoPath })
  } else {
    const message = `algo_name must be a string, got ${typeNameOf(value)} ${show(value)}`
    problems.add({ code: 'wrong_type', message, path: algoPath, suggestion: converted(value, 'string') })
  }
  return null
}

/** The approximate cost of a search by meaning, in comparisons. */
const wordsPerAlgorithm = 10

function findAlgorithm(
  algoName: string,
  path: DocumentPath,
  context: OperatorContext,
  problems: ProblemList,
): AlgorithmManifest | null {
  const manifest = context.algorithms.get(algoName)
  if (manifest !== undefined) return manifest
  const names = namesLike(algoName, context.algorithms)
  const suggestion =
    (problems.tryCompare(names.length * wordsPerAlgorithm)
      ? suggestAlgorithm(algoName, context.algorithms)
      : undefined) ?? problems.nearest(algoName, names)
  const hint = suggestion === undefined ? '`celeriac algorithms` lists them' : `did you mean ${suggestion}?`
  const message = `there is no algorithm ${show(algoName)}; ${hint}`
  problems.add({ code: 'unknown_algorithm', message, path: [...path, 'algo_name'], suggestion })
  return null
}

/** The executor follows the algorithm's name; names outside of the two families have it in their manifest. */
function defaultExecutor(manifest: AlgorithmManifest): string {
  if (manifest.algo_name.startsWith('algo_local_')) return 'local'
  return manifest.algo_name.startsWith('algo_dc_') ? 'dc' : manifest.executor
}
