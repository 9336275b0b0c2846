import { checkArtifactStore, isObjectStore } from '@celeriac/artifacts'
import type { PythonCommand } from '@celeriac/executors'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { configFault } from './config-fault.ts'

const timeoutMs = 120_000
const probeStore = `
import sys, uuid
from celeriac.storage import storage
root, access = sys.argv[1:]
try:
    storage.exists(root + "/.store-id")
    if access == "write":
        probe = f"{root}/.probe/{uuid.uuid4()}"
        storage.create_bytes(probe, b"probe")
        storage.remove(probe)
except Exception as error:
    print(error or type(error).__name__)
`

/**
 * Rejects with CONFIG_INVALID unless both this process and its Python can use the object store. Python has an S3 client
 * of its own, which knows fewer sources of credentials.
 */
export async function checkStoreAccess(
  root: string,
  python: PythonCommand,
  isReadOnly: boolean,
): Promise<void> {
  if (!isObjectStore(root)) return
  await checkArtifactStore(root, { isReadOnly })
  // An operator reports the problem if Python is created only later.
  if (python.prepare !== undefined) return
  const args = ['-c', probeStore, root.replace(/\/+$/, ''), isReadOnly ? 'read' : 'write']
  // If Python does not start at all, the pool reports that.
  const answer = await promisify(execFile)(python.command, args, {
    env: python.env,
    timeout: timeoutMs,
  }).catch(() => null)
  const problem = answer?.stdout.trim() ?? ''
  if (problem === '') return
  const message = `${root} cannot be used from Python: ${problem}`
  throw configFault([{ setting: 'artifactUrl', source: 'CELERIAC_ARTIFACT_URL', message }])
}
