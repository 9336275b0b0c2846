import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { normalizePath } from './project-folder.ts'

export interface ScriptFiles {
  /** Arguments that may name a file, such as the one in `--config train.yaml`. */
  readonly named: readonly string[]
  /** The run puts its own files here, so local ones are not sent. */
  readonly ports: readonly string[]
}

/** Null for a step that is not a script. */
export function findScriptFiles(step: JsonObject): ScriptFiles | null {
  if (step['script'] !== true) return null
  const list = (name: string): readonly JsonValue[] => (Array.isArray(step[name]) ? step[name] : [])
  const named = list('args')
    .filter((each) => typeof each === 'string')
    .map((each) => each.replace(/^[\w.-]+=/, ''))
    .filter((each) => /[./]/.test(each))
  const ports = [...list('inputs'), ...list('outputs')].flatMap((port) =>
    isMapping(port) && typeof port['path'] === 'string' ? port['path'].replace(/\/$/, '') : [],
  )
  return { named: named.map(normalizePath), ports }
}
