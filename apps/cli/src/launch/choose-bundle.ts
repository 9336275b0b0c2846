import { findClientCommands } from '../client-commands.ts'

export type BundleChoice =
  | {
      readonly bundle: 'client' | 'full'
      /** Name of the code cache. It holds only the code that has run, so commands do not share one. */
      readonly cache: string
    }
  /** The code that `import 'celeriac'` loads too: the chunks of a packed package, or the modules of a checkout. */
  | { readonly bundle: 'exported' }

/** Loaders, instrumentation and debuggers work on single modules. */
const moduleOptions =
  /(^|\s)(-r|-C|--(import|require|conditions|(experimental-)?loader|enable-source-maps|inspect))/

/** The V8 flags that services are usually given. */
const heapOptions = /space[-_]size/

/** A user's modules import `celeriac`, and must get the same classes and state as the worker that runs them. */
const userModuleFlags = /^--(import|executor|config)(=|$)/
const userModuleVariables = /^CELERIAC_(IMPORT|EXECUTOR_MODULES|CONFIG)(_FILE)?$/
/** These client commands take `--import`, and a bundle cannot import a module. */
const importingClients = ['task', 'schedules']

/** A bundle loads PGlite's CommonJS build, which puts its own path into a URL without escaping it. */
const urlSyntax = /[#%?]/

/** The bundle that can run this command line, or null if it needs the modules themselves. */
export function chooseBundle(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  nodeOptions: readonly string[],
  installedIn = '',
): BundleChoice | null {
  const options = [...nodeOptions, env['NODE_OPTIONS'] ?? ''].join(' ')
  const isClient = findClientCommands(args) !== null
  const mayLoadUserModules =
    args.some((arg) => userModuleFlags.test(arg)) ||
    Object.keys(env).some((name) => userModuleVariables.test(name))
  const [command = ''] = args
  if (mayLoadUserModules && (!isClient || importingClients.includes(command))) return { bundle: 'exported' }
  if (moduleOptions.test(options)) return null
  const isHelp = command.startsWith('-') || args.some((arg) => ['--help', '--help-all', '-h'].includes(arg))
  if (isClient) return { bundle: 'client', cache: isHelp ? 'help' : command }
  if (urlSyntax.test(installedIn)) return null
  const cache = command === 'standalone' && !isHelp ? command : 'other'
  // V8 rejects code that was compiled under other flags, so services with and without them would replace each other's.
  return { bundle: 'full', cache: heapOptions.test(options) ? `${cache}-sized` : cache }
}
