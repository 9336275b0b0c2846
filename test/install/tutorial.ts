/**
 * Follows a page of the manual as a reader would. A code block that starts with a file name in a comment is saved under
 * that name, and every command of an `sh` or `console` block is run. Each output line that the page shows must appear
 * in the real output, where `…` stands for any text.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect } from 'vitest'

/** The demo and the installation have tests of their own, and `npm test` is what runs this one. */
const coveredElsewhere = /^(npm (run demo|run pack|test)|python3 -m venv|pip install)\b/
const service = /^celeriac (standalone|worker)\b/

function* readSteps(page) {
  for (const [, language, code] of page.matchAll(/^```(\w*)\n([^]*?)^```$/gm)) {
    const file = /^(?:\/\/|#) (\S+\.\w+)\n/.exec(code)?.[1]
    const text = code.replaceAll('\\\n', '').trim()
    if (file !== undefined) yield { file, code }
    else if (language === 'sh') yield* text.split('\n').map((command) => ({ command, shown: [] }))
    else if (language === 'console')
      for (const entry of text.split(/^\$ /m).slice(1)) {
        const [command, ...shown] = entry.trim().split('\n')
        yield { command, shown }
      }
    else throw new Error(`this code block is neither a named file nor a command:\n${code}`)
  }
}

const toPattern = (line) =>
  new RegExp(
    line
      .trim()
      .replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')
      .replaceAll('…', '.*')
      .replaceAll(/ +/g, ' +'),
  )

/** `env` should move the ports and the broker that the page names. Resolves to all that the services printed. */
export async function followTutorial(page, { projects, project, env }) {
  const services = []
  const exports = []
  let printed = ''
  try {
    for (const { file, code, command, shown } of readSteps(page)) {
      if (file !== undefined) await writeFile(join(project, file), code)
      else if (command.startsWith('export ')) exports.push(command)
      else if (service.test(command)) {
        const options = { cwd: project, env: { ...projects.environment, ...env }, detached: true }
        const child = spawn('bash', ['-c', command], options)
        const closed = once(child, 'close')
        services.push({ child, closed })
        await new Promise((resolve, reject) => {
          child.stderr.on('data', (text) => (printed += text))
          child.stdout.on('data', (text) => {
            printed += text
            if (/ is ready/.test(text)) resolve(null)
          })
          closed.then(() => reject(new Error(`${command} ended:\n${printed}`)), reject)
        })
      } else if (!coveredElsewhere.test(command)) {
        const script = [...exports, command].join('\n')
        const { stdout, stderr } = await projects.run(project, 'bash', ['-ec', script], env)
        for (const line of shown.filter(Boolean)) expect(stdout + stderr, command).toMatch(toPattern(line))
      }
    }
  } finally {
    // The whole process group gets the signal, as with Ctrl-C.
    for (const { child } of services) if (child.exitCode === null) process.kill(-Number(child.pid), 'SIGINT')
    await Promise.all(services.map(({ closed }) => closed))
  }
  return printed
}
