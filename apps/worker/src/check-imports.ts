import { importCheckSchema } from '@celeriac/contracts/messages'
import type { JsonObject } from '@celeriac/core'
import type { PythonCommand } from '@celeriac/executors'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/** For a name without dots, `find_spec` runs none of the package's code. */
const program = `
import importlib.util, json, sys
names = [name for name in sys.argv[1:] if name.isidentifier() and name not in sys.modules]
print(json.dumps({"names": [name for name in names if importlib.util.find_spec(name) is None]}))
`

/** Lists the requested packages that operators cannot import. It needs no free slot. */
export async function checkImports(
  request: JsonObject,
  { command, env }: PythonCommand,
): Promise<JsonObject> {
  const args = ['-P', '-c', program, ...importCheckSchema.parse(request).names]
  const { stdout } = await promisify(execFile)(command, args, { env, timeout: 10_000 })
  return importCheckSchema.parse(JSON.parse(stdout.trim().split('\n').at(-1) ?? ''))
}
