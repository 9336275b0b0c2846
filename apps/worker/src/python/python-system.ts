import path from 'node:path'

/** How Python is laid out on an operating system. */
export interface PythonSystem {
  /** Commands that may start a Python, besides `python3.N`. The best is first. */
  readonly commands: readonly (readonly [string, ...string[]])[]
  /** Whether Celeriac can create its own environment, which takes `flock`. */
  readonly hasOwnEnvironment: boolean
  /** The command that installs a Python, up to the version. Null: the system has none that offers every version. */
  readonly installer: string | null
  readonly pythonInVenv: (folder: string) => string
  readonly pythonInConda: (folder: string) => string
  /** Quotes a word of a command that the user is to type. */
  readonly quote: (word: string) => string
}

const posix: PythonSystem = {
  commands: [['python3'], ['/usr/bin/python3']],
  hasOwnEnvironment: true,
  installer: null,
  pythonInVenv: (folder) => path.posix.join(folder, 'bin', 'python'),
  pythonInConda: (folder) => path.posix.join(folder, 'bin', 'python'),
  quote: (word) => (/^[\w@./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`),
}

const windows: PythonSystem = {
  commands: [['py', '-3'], ['python']],
  hasOwnEnvironment: false,
  installer: 'winget install Python.Python.',
  pythonInVenv: (folder) => path.win32.join(folder, 'Scripts', 'python.exe'),
  pythonInConda: (folder) => path.win32.join(folder, 'python.exe'),
  quote: (word) => (/^[\w:./\\-]+$/.test(word) ? word : `"${word}"`),
}

export const pythonSystem = (platform = process.platform): PythonSystem =>
  platform === 'win32' ? windows : posix
