/** libpq's connection URLs. `URL` cannot parse those that list several hosts. */

export interface PostgresHost {
  /** A name, an address or the directory of a Unix socket. Empty: the default. */
  readonly host: string
  /** Empty: the default. */
  readonly port: string
}

/** All parts but the hosts keep their percent-encoding. */
export interface PostgresUrl {
  /** The scheme, and the user and password with their `@`. */
  readonly prefix: string
  readonly hosts: readonly [PostgresHost, ...PostgresHost[]]
  readonly database: string
  /** The `name=value` pairs of the query, without `host` and `port`. */
  readonly parameters: readonly string[]
}

const urlParts = /^(postgres(?:ql)?:\/\/(?:[^/?#]*@)?)([^/?#]*)\/?([^?#]*)\??([^#]*)/i
const hostParts = /^(?:\[([^\]]+)\]|([^\s:[\]]*))(?::(\d*))?$/

/** Returns null for anything else, such as another scheme or a port that is not a number. */
export function parsePostgresUrl(text: string): PostgresUrl | null {
  const [, prefix, authority = '', database = '', search = ''] = urlParts.exec(text.trim()) ?? []
  const listed = authority.split(',').map((each) => hostParts.exec(each))
  if (prefix === undefined || listed.includes(null)) return null
  const query = new URLSearchParams(search)
  const readList = (name: string): string[] | undefined => (query.get(name) || undefined)?.split(',')
  const names = readList('host') ?? listed.map((match) => decodeHost(match?.[1] ?? match?.[2] ?? ''))
  const ports = readList('port') ?? listed.map((match) => match?.[3] ?? '')
  if (ports.length !== 1 && ports.length !== names.length) return null
  if (ports.some((port) => !/^\d*$/.test(port) || Number(port) > 65_535)) return null
  const [first, ...others] = names.map((host, index) => ({ host, port: ports[index] ?? ports[0] ?? '' }))
  // A stray comma would otherwise add the default host to the list.
  if (first === undefined || (others.length > 0 && names.includes(''))) return null
  const parameters = search.split('&').filter((pair) => pair !== '' && !/^(?:host|port)=/.test(pair))
  return { prefix, hosts: [first, ...others], database, parameters }
}

const decodeHost = (text: string): string => new URLSearchParams(`host=${text}`).get('host') ?? ''

/** Both libpq and the driver for Node.js read a URL with one host. The hosts go into the query, which also suits sockets. */
export function formatPostgresUrl({ prefix, hosts, database, parameters }: PostgresUrl): string {
  const address = (['host', 'port'] as const)
    .filter((name) => hosts.some((each) => each[name] !== ''))
    .map((name) => `${name}=${hosts.map((each) => encodeURI(each[name])).join(',')}`)
  const query = [...address, ...parameters].join('&')
  return `${prefix}/${database}${query === '' ? '' : `?${query}`}`
}

/** The last value wins, as in libpq. An empty value counts as none. */
export const readUrlParameter = ({ parameters }: PostgresUrl, name: string): string | undefined =>
  new URLSearchParams(parameters.join('&')).getAll(name).at(-1) || undefined

export const omitUrlParameters = (url: PostgresUrl, names: readonly string[]): PostgresUrl => ({
  ...url,
  parameters: url.parameters.filter((pair) => !names.includes(pair.split('=', 1)[0] ?? '')),
})
