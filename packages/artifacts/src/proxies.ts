/**
 * Chooses the HTTP proxy for a URL, which Node.js does not do by itself. Python has the same rules in
 * `celeriac/storage/proxies.py`, and both are tested against `test/data/proxy-rules.json`.
 */
import type { Agent } from 'node:http'
import { BlockList, isIP } from 'node:net'
import type { ProxyAgentOptions } from './proxy-agents.ts'

export type Environment = Readonly<Record<string, string | undefined>>

export const isProxyVariable = (name: string): boolean => /^(?:https?|all|no)_proxy$/i.test(name)

const loopback = ['localhost', '127.0.0.0/8', '::1']

/** Returns null for a direct connection. The URL may hold a password, so print only its `origin`. */
export function findProxy(url: URL, env: Environment): URL | null {
  const read = (name: string): string => env[name.toUpperCase()] || env[name] || ''
  const named = read(`${url.protocol.slice(0, -1)}_proxy`) || read('all_proxy')
  const proxy = URL.parse(named.includes('://') ? named : `http://${named}`)
  if (proxy === null || !/^https?:$/.test(proxy.protocol)) return null
  // A proxy on another machine cannot reach this machine's loopback.
  const isRemote = !loopback.some((entry) => matches(entry, proxy))
  const direct = [...read('no_proxy').split(','), ...(isRemote ? loopback : [])]
  return direct.some((entry) => matches(entry.trim().toLowerCase(), url)) ? null : proxy
}

/** The agent for requests to the origin of `url`, or undefined if they go direct. */
export async function createProxyAgent(
  url: URL,
  env: Environment,
  options: ProxyAgentOptions = {},
): Promise<Agent | undefined> {
  const proxy = findProxy(url, env)
  if (proxy === null) return undefined
  const { HttpProxyAgent, TunnelAgent } = await import('./proxy-agents.ts')
  return url.protocol === 'https:' ? new TunnelAgent(proxy, options) : new HttpProxyAgent(proxy, options)
}

/** An entry of NO_PROXY is `*`, a domain with its subdomains, an address or a network. It may end in a port. */
function matches(entry: string, url: URL): boolean {
  if (entry === '*') return true
  const [, name = entry, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(entry) ?? []
  if (port !== undefined && port !== (url.port || (url.protocol === 'https:' ? '443' : '80'))) return false
  const host = stripBrackets(url.hostname)
  if (isIP(host) !== 0) return isInNetwork(host, stripBrackets(name))
  const domain = name.replace(/^\*?\./, '')
  return domain !== '' && `.${host}`.endsWith(`.${domain}`)
}

const stripBrackets = (host: string): string => host.replace(/^\[(.*)\]$/, '$1')

function isInNetwork(address: string, network: string): boolean {
  const [family, mostBits] = isIP(address) === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const)
  const [start = '', bits = String(mostBits)] = network.split('/')
  if (isIP(start) !== isIP(address) || !/^\d+$/.test(bits) || Number(bits) > mostBits) return false
  const list = new BlockList()
  list.addSubnet(start, Number(bits), family)
  return list.check(address, family)
}
