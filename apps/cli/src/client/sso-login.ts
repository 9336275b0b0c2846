/** Single sign-on for a terminal: the browser brings the provider's response to a loopback port (RFC 8252). */
import type { Client } from '@celeriac/client'
import type { LoginView } from '@celeriac/contracts/http'
import { messageOf } from '@celeriac/core'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { browserCommand } from '@celeriac/runtime/system'
import { CliFault, usageFault } from '../cli-fault.ts'
import type { Io } from '../io.ts'

const waitMinutes = 10

export async function loginWithSso(client: Client, io: Io, port = 0): Promise<LoginView> {
  const server = createServer().listen(port, '127.0.0.1')
  await once(server, 'listening').catch((error: unknown) => {
    throw usageFault(`cannot listen on 127.0.0.1:${port} (${messageOf(error)}); choose another --port`)
  })
  try {
    const { url, flow } = await client.startSso({ loopback_port: (server.address() as AddressInfo).port })
    const page = new URL(url)
    const response = receiveResponse(server, page.searchParams.get('state'))
    io.err(`sign in with your browser: ${page.href}`)
    if (io.isTty) openBrowser(page)
    return await client.loginWithSso({ flow, query: await response })
  } finally {
    server.close()
    server.closeAllConnections()
  }
}

/** Resolves with the query of the request that has this state. Any page or program can send other requests here. */
function receiveResponse(server: Server, state: string | null): Promise<string> {
  return new Promise((resolve, reject) => {
    const hint = 'if the browser is on another machine, forward a port with ssh -L and pass it as --port'
    const late = new CliFault('denied', `nobody signed in within ${waitMinutes} minutes`, { hint })
    setTimeout(() => reject(late), waitMinutes * 60_000).unref()
    server.on('request', ({ url = '' }, response) => {
      const query = /\?(.*)/.exec(url)?.[1] ?? ''
      if (new URLSearchParams(query).get('state') !== state) return void response.writeHead(404).end()
      response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' })
      response.end('You can close this tab and return to your terminal.\n')
      resolve(query)
    })
  })
}

/** A failure is ignored, because the URL has been printed. */
function openBrowser({ protocol, href }: URL): void {
  // Openers also run files and custom URL schemes, and this URL came from the server.
  if (protocol !== 'https:' && protocol !== 'http:') return
  spawn(...browserCommand(href), { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
