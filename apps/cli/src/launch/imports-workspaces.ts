const fs = process.getBuiltinModule('node:fs')
const path = process.getBuiltinModule('node:path')

/** Static imports of values, and calls of `require`. */
const imported = /(?:^import\s*|^(?:import|export)\b(?! type\b)[^'"=;]*\bfrom\s*|\brequire\()['"]([^'"]+)/gm
/** The names of scripts and configuration files, within lists, `name=module` pairs or JSON. */
const fileNames = /[^,="]+\.(?:[cm]?[jt]s|json)(?=$|[,"])/g

/**
 * Tells whether the modules that a command line names import workspaces, such as `@celeriac/tasks`, instead of `celeriac`.
 * That is possible in a checkout or an image. A workspace resolves to its modules, so the service must run from those too.
 */
export function importsWorkspaces(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): boolean {
  const settings = [env['CELERIAC_IMPORT'], env['CELERIAC_EXECUTOR_MODULES'], env['CELERIAC_CONFIG']]
  const files = new Set(findFiles([...args, ...settings].join(',')))
  let isFound = false
  // The loop also visits the files that it adds.
  for (const file of files) {
    const text = readText(file)
    if (file.endsWith('.json')) for (const named of findFiles(text)) files.add(named)
    for (const [, name = ''] of text.matchAll(imported)) {
      if (/^celeriac(\/|$)/.test(name)) return false
      if (name.startsWith('@celeriac/')) isFound = true
      if (/^\..*\.[cm]?[jt]s$/.test(name)) files.add(path.resolve(path.dirname(file), name))
    }
  }
  return isFound
}

const findFiles = (text: string): string[] =>
  [...text.matchAll(fileNames)].map(([name]) => path.resolve(name.trim()))

/** A pipe can be read only once, so it is left alone. The service reports a file that cannot be read. */
function readText(file: string): string {
  try {
    return fs.statSync(file).isFile() ? fs.readFileSync(file, 'utf8') : ''
  } catch {
    return ''
  }
}
