import { usesSpark, type OperatorAttempt } from '@celeriac/core'
import { JobFailure } from './job-failure.ts'
import type { Platform } from './platforms.ts'

/** The platform that an operator names, or else the first one that can run its algorithm. */
export function choosePlatform<P extends Pick<Platform, 'name' | 'kind'>>(
  platforms: readonly P[],
  { algoName, platform: wanted }: Pick<OperatorAttempt, 'algoName' | 'platform'>,
): P {
  // Spark Connect takes queries and no programs: any other algorithm would silently run on the worker's machine.
  const kinds = usesSpark(algoName) ? ['spark', 'livy', 'spark-connect'] : ['ray', 'spark', 'livy']
  const candidates = platforms.filter(({ name }) => wanted === undefined || name === wanted)
  const chosen = candidates.find(({ kind }) => kinds.includes(kind))
  if (chosen !== undefined) return chosen
  const needs = `${algoName} needs a platform of the kind ${kinds.join(' or ')}`
  const known = `CELERIAC_PLATFORMS has ${platforms.map(({ name, kind }) => `${name} (${kind})`).join(', ')}`
  if (platforms.length === 0)
    throw refusal(`no compute platform is configured: set CELERIAC_PLATFORMS; ${needs}`)
  if (candidates.length === 0) throw refusal(`there is no platform "${wanted}"; ${known}`)
  throw refusal(`${needs}${wanted === undefined ? '' : `, which ${wanted} is not`}; ${known}`)
}

const refusal = (message: string): JobFailure => new JobFailure({ code: 'CONFIG_INVALID', message }, false)
