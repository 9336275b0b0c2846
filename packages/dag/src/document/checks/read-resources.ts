import { fitsInto, noResources, plainTaskExecutor, type Resources } from '@celeriac/core'
import {
  cpuForm,
  isLabelText,
  labelForm,
  memoryForm,
  memoryMibOf,
  milliCpuOf,
  mostGpus,
  mostLabels,
} from '../../values/quantities.ts'
import { show } from '../../values/show-value.ts'
import { checkKeys, type KnownKeys } from '../document-keys.ts'
import type { DocumentPath } from '../problems/document-path.ts'
import type { ProblemList } from '../problems/problem-list.ts'
import { present, type YamlMapping, type YamlNode } from '../yaml/yaml-tree.ts'

const resourceKeys: KnownKeys = { used: ['cpu', 'memory', 'gpu', 'labels'] }
const labelsForm = `a mapping such as { disk: ssd } or a list such as [ssd], of at most ${mostLabels} names and values with ${labelForm}`

/** Reads what an operator asks of its worker or compute platform, or returns null if it asks nothing. */
export function readResources(
  details: YamlMapping,
  operatorPath: DocumentPath,
  executor: string,
  problems: ProblemList,
): Resources | null {
  const node = details.entries.get('resources')?.node
  if (node === undefined || node.value === null) return null
  const path = [...operatorPath, 'resources']
  const refuse = (at: DocumentPath, fault: string): null => {
    problems.add({ code: 'invalid_value', message: `${at.at(-1)} ${fault}`, path: at, atKey: true })
    return null
  }
  if (executor === plainTaskExecutor)
    return refuse(path, 'cannot place a task, which goes to the workers of its queue; set queue')
  if (node.kind !== 'mapping')
    return refuse(path, `must be a mapping such as { cpu: 2, memory: 8GiB }, got ${show(node.value)}`)
  checkKeys(node, path, resourceKeys, problems)
  const read = <T>(key: string, form: string, parse: (value: YamlNode['value']) => T | null): T | null => {
    const value = node.entries.get(key)?.node.value ?? null
    if (value === null) return null
    return parse(value) ?? refuse([...path, key], `must be ${form}; got ${show(value)}`)
  }
  if (executor === 'dc' && present(node, 'labels'))
    refuse([...path, 'labels'], 'cannot place a dc job, which runs on its platform; set platform')
  const resources = {
    milliCpu: read('cpu', cpuForm, milliCpuOf) ?? 0,
    memoryMib: read('memory', memoryForm, memoryMibOf) ?? 0,
    gpu: read('gpu', `a whole number up to ${mostGpus}`, gpusOf) ?? 0,
    labels: (executor === 'dc' ? null : read('labels', labelsForm, labelsOf)) ?? {},
  }
  return fitsInto(resources, noResources) && Object.keys(resources.labels).length === 0 ? null : resources
}

function gpusOf(value: YamlNode['value']): number | null {
  const isWhole = typeof value !== 'object' && /^\d+$/.test(String(value))
  return isWhole && Number(value) <= mostGpus ? Number(value) : null
}

function labelsOf(value: unknown): Record<string, string> | null {
  if (typeof value !== 'object' || value === null) return null
  const pairs: unknown[][] = Array.isArray(value)
    ? value.map((name: unknown) => [name, true])
    : Object.entries(value)
  if (pairs.length > mostLabels || pairs.flat().some((part) => typeof part === 'object')) return null
  const texts = pairs.map(([name, text]) => [String(name), String(text)] as const)
  return texts.flat().every(isLabelText) ? Object.fromEntries(texts) : null
}
