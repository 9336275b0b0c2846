// Makes a Node.js process behave as on TEST_SYSTEM, which is darwin or win32, as far as our code can tell.
const fs = require('node:fs')

const system = process.env.TEST_SYSTEM
Object.defineProperty(process, 'platform', { value: system })

for (const [owner, name] of [
  [fs, 'readFileSync'],
  [fs.promises, 'readFile'],
  [fs.promises, 'readdir'],
]) {
  const read = owner[name]
  owner[name] = (path, ...rest) => read(String(path).startsWith('/proc') ? `/missing${path}` : path, ...rest)
}
require('node:module').syncBuiltinESMExports()

const kill = process.kill.bind(process)
if (system === 'win32') {
  for (const name of ['getuid', 'geteuid', 'getgid', 'getegid']) delete process[name]
  process.kill = (pid, signal) => kill(pid, signal === 0 ? 0 : 'SIGKILL')
} else
  process.kill = (pid, signal) => {
    try {
      return kill(pid, signal)
    } catch (error) {
      // This is the answer of macOS while a group holds only zombies.
      throw pid < 0 ? Object.assign(error, { code: 'EPERM' }) : error
    }
  }
