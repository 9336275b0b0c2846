import {
  cpuForm,
  isLabelText,
  labelForm,
  memoryForm,
  memoryMibOf,
  milliCpuOf,
  mostGpus,
  mostLabels,
} from '@celeriac/dag'
import { listSetting, optionalSetting, setting, textSetting, type ConfigOf } from '@celeriac/runtime'
import { z } from 'zod'

/** A file of settings may give a number where a flag gives a text. */
const spelled = <T>(type: z.ZodType<T>): z.ZodType<T> =>
  z.preprocess((value) => (typeof value === 'number' ? String(value) : value), type) as z.ZodType<T>

const amount = (read: (text: string) => number | null, form: string): z.ZodType<string> =>
  spelled(textSetting().refine((text) => (read(text) ?? 0) > 0, { error: `must be ${form}` }))

const name = textSetting().refine(isLabelText, { error: `must have ${labelForm}` })
const isLabel = (label: string): boolean =>
  label.split('=').length <= 2 && label.split('=').every(isLabelText)
const areDistinct = (names: readonly unknown[]): boolean => new Set(names).size === names.length

/** What a worker offers to operators, and where it is. */
export const placementSettings = {
  cpus: optionalSetting({
    type: amount(milliCpuOf, cpuForm),
    env: 'CELERIAC_CPUS',
    description:
      'Processors that operators can reserve with `resources`; default: those of the machine if --memory, --gpus or --labels is set, else nothing is declared.',
  }),
  memory: optionalSetting({
    type: amount(memoryMibOf, memoryForm),
    env: 'CELERIAC_MEMORY',
    description:
      'Memory that operators can reserve, such as 64GiB; default: that of the machine or container.',
  }),
  gpus: optionalSetting({
    type: spelled(z.string().trim()).refine(
      (text) => {
        const devices = gpusOf(text)
        return (
          devices.length <= mostGpus &&
          areDistinct(devices) &&
          devices.every((id) => /^(\d+|(GPU|MIG)-[\w/-]+)$/.test(id))
        )
      },
      {
        error:
          'must be a number of GPUs, such as 2, or distinct devices, such as device=0,3 or device=GPU-8f6a',
      },
    ),
    env: 'CELERIAC_GPUS',
    description:
      'GPUs that operators can reserve: a number, or devices such as device=0,3. An attempt sees only its own.',
  }),
  labels: optionalSetting({
    type: listSetting().refine(
      (labels) =>
        labels.length <= mostLabels &&
        labels.every(isLabel) &&
        areDistinct(labels.map((label) => label.split('=')[0])),
      {
        error: `must be at most ${mostLabels} distinct labels such as disk=ssd or licensed, with ${labelForm}`,
      },
    ),
    env: 'CELERIAC_LABELS',
    description: 'Labels that operators can ask for, separated by commas: name=value, or a name alone.',
  }),
  localDir: optionalSetting({
    type: textSetting(),
    env: 'CELERIAC_LOCAL_DIR',
    description:
      'Directory on a disk of this host for copies of tables; operators are sent to the host that has their inputs. Default: the data directory if the artifact store is s3://, else no copies.',
  }),
  localDirSize: setting({
    type: amount(memoryMibOf, memoryForm),
    env: 'CELERIAC_LOCAL_DIR_SIZE',
    default: '10GiB',
    description:
      'Maximum size of the copies in --local-dir; the least recently used are evicted. Without --local-dir, at most a quarter of the free space.',
  }),
  localHost: optionalSetting({
    type: name,
    env: 'CELERIAC_LOCAL_HOST',
    description:
      'The name of this host, the same for all workers that share --local-dir; default: the host name.',
  }),
  zone: optionalSetting({
    type: name,
    env: 'CELERIAC_ZONE',
    description:
      'The rack or zone of this host; an operator that cannot run on the host with its inputs prefers the same zone.',
  }),
} as const

export type PlacementSettings = ConfigOf<typeof placementSettings>

/** Reads Docker's spelling of GPUs. A number takes the first of the visible devices. What is unreadable gives `['']`. */
export function gpusOf(text: string, visible?: readonly string[]): string[] {
  if (text.startsWith('device=')) return text.slice('device='.length).split(',')
  if (!/^\d{1,4}$/.test(text)) return ['']
  return Array.from({ length: Number(text) }, (_, index) =>
    visible ? (visible[index] ?? '') : String(index),
  )
}
