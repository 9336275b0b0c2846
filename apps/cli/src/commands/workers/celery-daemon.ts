/** Celery's flags for the process itself. They concern this one, because it gets the signals and starts Python. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { resolve } from 'node:path'
import { messageOf } from '@celeriac/core'
import { readUserId } from '@celeriac/runtime/system'
import { CliFault } from '../../cli-fault.ts'

export interface DaemonFlags {
  readonly workdir?: string
  readonly uid?: string
  readonly gid?: string
  readonly umask?: number
  readonly pidfile?: string
  readonly hostname?: string
}

const fault = (message: string): CliFault => new CliFault('config', message, { code: 'CONFIG_INVALID' })

export function enterDaemonSettings({ workdir, uid, gid, umask }: DaemonFlags): void {
  try {
    if (workdir !== undefined) process.chdir(workdir)
  } catch {
    throw fault(`--workdir: there is no folder ${workdir}`)
  }
  if (umask !== undefined) process.umask(umask)
  try {
    dropPrivileges(toId(uid), toId(gid))
  } catch (error) {
    throw fault(`--uid and --gid need an existing user and group, and a start as root: ${messageOf(error)}`)
  }
}

const toId = (given: string | undefined): string | number | undefined =>
  given !== undefined && /^\d+$/.test(given) ? Number(given) : given

function dropPrivileges(user: string | number | undefined, group: string | number | undefined): void {
  if (user !== undefined && readUserId() === 0) {
    const primary = group ?? findPrimaryGroup(user)
    // A container's user may have only a number, and then has no further groups.
    if (typeof user === 'number' && group !== undefined) process.setgroups?.([primary])
    else (process as unknown as { initgroups(...ids: (string | number)[]): void }).initgroups(user, primary)
    process.setgid?.(primary)
  } else if (group !== undefined) process.setgid?.(group)
  if (user !== undefined) process.setuid?.(user)
}

/** Node.js can look up only the effective user. */
function findPrimaryGroup(user: string | number): number {
  process.seteuid?.(user)
  try {
    return userInfo().gid
  } finally {
    process.seteuid?.(0)
  }
}

/** Writes the file, and removes it when the process exits. */
export function holdPidFile({ pidfile, hostname: node = '' }: DaemonFlags): void {
  if (pidfile === undefined || pidfile === '') return
  const path = resolve(expandNodeName(pidfile, node))
  try {
    writeFileSync(path, `${process.pid}\n`, { flag: 'wx', mode: 0o644 })
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw fault(`--pidfile: ${messageOf(error)}`)
    const holder = Number(readFileSync(path, 'utf8'))
    // In a restarted container, the stale file has our own number.
    if (holder !== process.pid && isRunning(holder))
      throw fault(`the process ${holder} holds ${path}; stop it, or give this worker another --pidfile`)
    writeFileSync(path, `${process.pid}\n`)
  }
  process.once('exit', () => rmSync(path, { force: true }))
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Celery's placeholders: `%n` is the part of the node name before the @, and `%h` the part after it. */
export function expandNodeName(text: string, given: string): string {
  const expand = (template: string, values: Readonly<Record<string, string>>): string =>
    template.replaceAll(/%(\w)/g, (whole, key: string) => values[key] ?? whole)
  const describeHost = (host: string): Record<string, string> => {
    const [name = '', ...domain] = host.split('.')
    return { h: host, n: name, d: domain.join('.') }
  }
  const node = expand(given, describeHost(hostname()))
  const [name, host] = node.includes('@') ? node.split('@') : ['', node]
  const values = { ...describeHost(host || hostname()), n: name || 'celery' }
  return expand(text, { ...values, p: `${values.n}@${host || hostname()}`, i: '0', I: '' })
}
