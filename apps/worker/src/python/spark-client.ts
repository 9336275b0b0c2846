import { AppError, messageOf } from '@celeriac/core'
import path from 'node:path'
import { inheritedEnvironment } from '../config.ts'
import { withFileLock } from './file-lock.ts'
import { runPython } from './install-packages.ts'
import { readInstallation } from './place.ts'
import { findWheelPython, installBesideWheel } from './wheel-environment.ts'

/** @throws AppError CONFIG_INVALID unless the version is one of Spark 4 or newer, such as 4.0 or 4.0.1 */
export function sparkClientRequirement(version: string): string {
  const [, major, patch] = /^(\d+)\.\d+(\.\d+)?$/.exec(version) ?? []
  if (Number(major) >= 4) return `pyspark-client==${version}${patch === undefined ? '.*' : ''}`
  throw new AppError('CONFIG_INVALID', `there is no Spark Connect client for version "${version}"`, {
    details: { next: "give the server's version, 4.0 or newer: celeriac setup --spark-connect 4.0" },
  })
}

/**
 * Replaces the pinned client in an environment that has the extra `spark-connect`. Its dependencies stay as pinned.
 * @returns the version that is installed now
 */
export async function installSparkClient(
  python: string,
  requirement: string,
  log: (line: string) => void,
): Promise<string> {
  const script = 'from importlib.metadata import version; print(version("pyspark-client"))'
  if (python === findWheelPython(await readInstallation(), inheritedEnvironment())) {
    log(`installing ${requirement}`)
    await installBesideWheel(python, [requirement])
    return (await runPython(python, ['-c', script])).trim()
  }
  const onWait = (): void => log('waiting for another process that is changing the Python environment')
  return withFileLock(`${path.resolve(python, '../..')}.lock`, { python, onWait }, async (lock) => {
    log(`installing ${requirement}`)
    const pip = [
      '-m',
      'pip',
      'install',
      '--disable-pip-version-check',
      '--no-input',
      '--no-deps',
      requirement,
    ]
    await runPython(python, pip, { lock }).catch((error: unknown) => {
      throw new AppError('EXECUTOR_UNAVAILABLE', `${requirement} could not be installed`, {
        details: { reason: messageOf(error), next: 'check the version, and the access to a package index' },
      })
    })
    return (await runPython(python, ['-c', script], { lock })).trim()
  })
}
