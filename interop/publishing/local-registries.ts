/** An npm registry and a container registry on the loopback interface. Neither forwards a request to another registry. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { freePort } from '../../harness/ports.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { installTool } from '../install/tools.ts'

export interface LocalRegistry {
  readonly program: ChildProgram
  /** `127.0.0.1:PORT`. */
  readonly address: string
}

export interface NpmRegistry extends LocalRegistry {
  /** Anybody can read, but publishing needs this token. */
  readonly token: string
  /** The packages for which the registry gives a job that token. `npm trust` adds to them. */
  readonly trusting: Set<string>
  /** The packages whose upload fails. */
  readonly failing: Set<string>
}

/** Verdaccio, behind a proxy that adds the routes of trusted publishing. */
export async function startNpmRegistry(): Promise<NpmRegistry> {
  const { program, address, token } = await startVerdaccio()
  const trusting = new Set<string>()
  const failing = new Set<string>()
  const proxy = createServer((incoming, outgoing) => {
    const { method, headers, url = '' } = incoming
    const path = decodeURIComponent(url)
    const answer = (status: number, body: object): void => {
      incoming.resume().on('end', () => outgoing.writeHead(status).end(JSON.stringify(body)))
    }
    const trusted = /^\/-\/package\/(.+)\/trust$/.exec(path)?.[1]
    const exchanged = /^\/-\/npm\/v1\/oidc\/token\/exchange\/package\/(.+)$/.exec(path)?.[1]
    if (trusted !== undefined) {
      trusting.add(trusted)
      answer(201, [])
    } else if (exchanged !== undefined) {
      if (trusting.has(exchanged)) answer(201, { token })
      else answer(404, { message: 'package not found' })
    } else if (method === 'PUT' && failing.has(path.slice(1))) answer(403, {})
    else {
      const forwarded = request(`http://${address}${url}`, { method, headers }, (reply) =>
        reply.pipe(outgoing.writeHead(reply.statusCode!, reply.headers)),
      )
      incoming.pipe(forwarded).on('error', () => outgoing.destroy())
    }
  })
  await once(proxy.listen(0, '127.0.0.1').unref(), 'listening')
  const { port } = proxy.address() as AddressInfo
  return { program, address: `127.0.0.1:${port}`, token, trusting, failing }
}

async function startVerdaccio(): Promise<LocalRegistry & { readonly token: string }> {
  const verdaccio = installTool('verdaccio', 'bin/verdaccio')
  const registry = await start([process.execPath, verdaccio, '--config'], (address) => ({
    listen: address,
    storage: './storage',
    auth: { htpasswd: { file: './htpasswd' } },
    packages: { '**': { access: '$all', publish: '$authenticated' } },
    max_body_size: '50mb',
    web: { enable: false },
  }))
  const response = await fetch(`http://${registry.address}/-/user/org.couchdb.user:release`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'release', password: randomUUID() }),
  })
  assert.equal(response.status, 201)
  const { token } = (await response.json()) as { token: string }
  return { ...registry, token }
}

/** Needs `docker-registry` on the PATH. `.ci/install` unpacks it from Debian's package, which would start a service. */
export function startContainerRegistry(): Promise<LocalRegistry> {
  return start(['docker-registry', 'serve'], (address) => ({
    version: '0.1',
    http: { addr: address },
    storage: { filesystem: { rootdirectory: './storage' } },
  }))
}

/** @param commandLine is followed by the path of the configuration */
async function start(
  [command, ...args]: readonly [string, ...string[]],
  configOf: (address: string) => object,
): Promise<LocalRegistry> {
  const directory = scratchDirectory('registry')
  const address = `127.0.0.1:${await freePort()}`
  const file = join(directory, 'config.yaml')
  writeFileSync(file, JSON.stringify(configOf(address)))
  const logFile = join(directory, 'log')
  const program = await ChildProgram.start({ command, args: [...args, file], directory, logFile })
  const answer = (): Promise<string | undefined> =>
    fetch(`http://${address}/`).then(
      (response) => response.text(),
      () => undefined,
    )
  await program.eventually('the registry to answer', answer)
  return { program, address }
}
