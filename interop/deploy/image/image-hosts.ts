/** The assembled image and three hosts, zoo1 to zoo3, for the tests of one file. Needs root and network namespaces. */
import assert from 'node:assert/strict'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before } from 'node:test'
import { installImageTools } from '../../../harness/install.ts'
import { NamespaceNetwork } from '../../faults/network/namespace-network.ts'
import { Container, type ContainerOptions } from './container.ts'
import { buildImage, type Image } from './containerfile.ts'

export const scratch: string = mkdtempSync(join(tmpdir(), 'quorate-image-'))
export const hosts: readonly number[] = [1, 2, 3]
export const status: readonly string[] = ['zkServer.sh', 'status']
const containers: Container[] = []
export let image: Image
export let network: NamespaceNetwork

before(async () => {
  installImageTools()
  chmodSync(scratch, 0o755)
  assert.equal(NamespaceNetwork.refusal(), undefined)
  image = await buildImage(join(scratch, 'root'))
  network = await NamespaceNetwork.create({ voterCount: hosts.length, observerCount: 0 })
  const names = hosts.map((host) => `${network.clientAddress(host).host} zoo${host}\n`)
  writeFileSync(join(image.root, 'etc/hosts'), ['127.0.0.1 localhost\n', ...names].join(''))
})

afterEach(() => Promise.all(containers.splice(0).map((container) => container.kill())))

after(() => {
  network?.dispose()
  rmSync(scratch, { recursive: true, force: true })
})

export type Choices = Partial<Omit<ContainerOptions, 'network' | 'directory'>>

/** Containers with the same name and host share their volumes. */
export async function start(
  name: string,
  { host = 1, ...choices }: Choices = {},
): Promise<Container> {
  const directory = join(scratch, `${name}-${host}`)
  const container = await Container.start({ image, network, host, directory, ...choices })
  containers.push(container)
  return container
}

export async function outputOf(container: Container, script: string): Promise<string> {
  const { status: code, output, errors } = await container.exec('sh', '-c', script)
  assert.equal(code, 0, `${script}\n${output}${errors}\n${container.log}`)
  return output
}
