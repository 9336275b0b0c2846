import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type DagDocument, readDocument } from '../../src/document/document.ts'
import { readText, type TextDocument } from '../../src/document/text-document.ts'
import { TextService, type TextCalls } from '../../src/document/text-service.ts'

const data = join(import.meta.dirname, '../../../../test/data')
/** The document of the original console: Chinese names, flow lists, an edge list below its key. */
export const canonical = readFileSync(join(data, 'credit-default.yaml'), 'utf8')

/** A text that must be YAML. */
export function opened(text: string): TextDocument {
  const reading = readText(text)
  if (!reading.ok) throw new Error(JSON.stringify(reading.fault))
  return reading.document
}

export const documentOf = (text: string): DagDocument => readDocument(opened(text).data)

/** The worker's part in the same process, by copies of all that crosses the line. */
export function inProcess(): TextCalls {
  const service = new TextService()
  const answer = async <T>(run: () => T): Promise<T> => {
    await Promise.resolve()
    return structuredClone(run())
  }
  return {
    open: (text) => answer(() => service.open(text)),
    write: (changes) => answer(() => service.write(structuredClone(changes))),
    retype: (edits) => answer(() => service.retype(structuredClone(edits))),
    learn: (manifests) => answer(() => service.learn(manifests)),
    check: () => answer(() => service.check()),
  }
}
