/** An npm registry and a container registry on the loopback interface. Neither forwards a request to another registry. */
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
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

/** Anybody can read from Verdaccio, but publishing needs the token. */
export async function startNpmRegistry(): Promise<LocalRegistry & { readonly token: string }> {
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
