import { existsSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { isMainThread } from 'node:worker_threads'
import { AppError, isAppError, messageOf } from '@celeriac/core'
import { memoryBrokerAdvice } from '@celeriac/runtime/config'
import type { TaskApp } from './task-app.ts'

/** What a module of tasks exports, under any name: an application, which can tell a worker what it needs. @internal */
export interface HasTaskApp {
  forWorker(): TaskApp | Promise<TaskApp>
}

/**
 * Imports modules (paths, relative to the working directory, or names of packages) and gives the one application that they
 * export.
 * @throws AppError CONFIG_INVALID when a module cannot be loaded, there is not exactly one application, or its broker is `memory://`
 * @internal
 */
export async function loadTaskApp(modules: readonly string[]): Promise<TaskApp> {
  return (await importTaskApp(modules)).app
}

/** As {@link loadTaskApp}, but it also gives the exported object. @internal */
export async function importTaskApp(
  modules: readonly string[],
): Promise<{ app: TaskApp; exported: HasTaskApp }> {
  const found = new Set<HasTaskApp>()
  for (const name of modules) {
    const exported = await load(name)
    // Node.js detects only some named exports of a CommonJS module. All of them are in `default`.
    const values = [exported, exported['default'] ?? {}].flatMap((each) => Object.values(each) as unknown[])
    for (const value of values) if (isTaskApp(value)) found.add(value)
  }
  const [only] = found
  if (found.size !== 1 || only === undefined)
    throw new AppError('CONFIG_INVALID', 'the task modules must export one application', {
      details: { modules: [...modules], found: found.size },
    })
  const app = await only.forWorker()
  if (app.broker?.url === 'memory://')
    throw new AppError('CONFIG_INVALID', `the broker of ${modules.join(', ')} ${memoryBrokerAdvice}`)
  return { app, exported: only }
}

const isTaskApp = (value: unknown): value is HasTaskApp =>
  typeof value === 'object' && value !== null && 'forWorker' in value && typeof value.forWorker === 'function'

async function load(name: string): Promise<Readonly<Record<string, unknown>>> {
  try {
    return await importModule(name)
  } catch (cause) {
    const needsLoader =
      codeOf(cause) === 'ERR_UNKNOWN_FILE_EXTENSION' && /\.[cm]?tsx?"/.test(messageOf(cause))
    const reason = needsLoader
      ? `Node.js ${process.version} cannot run TypeScript${isMainThread ? '' : ' in a thread'}; compile it, use Node.js 22.18 or newer, or ${
          isMainThread
            ? 'install tsx and set NODE_OPTIONS="--import tsx"'
            : "give the task isolation: 'process'"
        }`
      : codeOf(cause) === 'ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX'
        ? `${messageOf(cause)}; compile it, or install tsx and set NODE_OPTIONS="--import tsx"`
        : (explainMissingModule(name, cause) ?? messageOf(cause))
    // Invalid options of the application are listed only there.
    const problems = isAppError(cause) ? cause.details['problems'] : undefined
    throw new AppError('CONFIG_INVALID', 'the task module cannot be loaded', {
      details: { module: name, reason, ...(problems !== undefined && { problems }) },
      cause,
    })
  }
}

/** Node's own message names a file of Celeriac as the importer. Returns null if one of the module's imports is missing. */
function explainMissingModule(name: string, cause: unknown): string | null {
  const isFolder = codeOf(cause) === 'ERR_UNSUPPORTED_DIR_IMPORT'
  if (!isFolder && codeOf(cause) !== 'ERR_MODULE_NOT_FOUND') return null
  const subjects = [name, name.split('/')[0], path.resolve(name)]
  if (existsSync(name) && statSync(name).isFile()) return null
  if (!subjects.some((subject) => messageOf(cause).includes(`'${subject}'`))) return null
  const file = ['.mjs', '.js', '.ts', '.mts', '.cjs'].map((extension) => name + extension).find(existsSync)
  const reason = isFolder ? `${name} is a folder` : `there is no file or package ${name}`
  return file === undefined ? reason : `${reason}; did you mean ${file}?`
}

const codeOf = (error: unknown): unknown =>
  error instanceof Error && 'code' in error ? error.code : undefined

/** The comment keeps the bundlers of Next.js from searching the package for every module that the name could stand for. */
const importAtRunTime = (name: string): Promise<Record<string, unknown>> =>
  import(/* webpackIgnore: true */ name)

async function importModule(name: string): Promise<Readonly<Record<string, unknown>>> {
  const importFile = (file: string): Promise<Record<string, unknown>> =>
    importAtRunTime(pathToFileURL(file).href)
  const isFile = statSync(name, { throwIfNoEntry: false })?.isFile() === true
  if (name.startsWith('.') || path.isAbsolute(name) || (isFile && path.extname(name) !== ''))
    return importFile(path.resolve(name))
  try {
    return await importAtRunTime(name)
  } catch (error) {
    // With pnpm or a global installation, the user's packages are visible only from the working directory.
    if (codeOf(error) !== 'ERR_MODULE_NOT_FOUND') throw error
    const file = resolveFromWorkingDirectory(name)
    if (file === null) throw error
    return importFile(file)
  }
}

function resolveFromWorkingDirectory(name: string): string | null {
  try {
    return createRequire(path.resolve('index.js')).resolve(name)
  } catch {
    return null
  }
}
