/**
 * A Kubernetes cluster for one test file: the real control plane and CoreDNS, with stand-ins for kube-proxy and a volume provisioner.
 *
 * The whole test process moves into network and mount namespaces of its own, with no link to the outside. Fixed ports are therefore
 * safe, and the test's clients resolve and reach Services as a pod does. Needs root.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before } from 'node:test'
import { runChecked } from '../../../harness/run-program.ts'
import { unpackImage } from '../image/containerfile.ts'
import { ApiServer, nodeAddress } from './api-server.ts'
import type { Claim, EndpointSlice, Service } from './objects.ts'

export interface PodImage {
  readonly root: string
  readonly environment: Readonly<Record<string, string>>
  /** Directories of this machine that are part of the image, at the same paths. */
  readonly borrowed?: readonly string[]
}

export interface LocalCluster {
  readonly api: ApiServer
  readonly directory: string
  /** By the last part of the repository's name. */
  readonly imageByName: Map<string, PodImage>
}

/** Call this first in a test file, because it starts the process again. */
export function useCluster(): LocalCluster {
  const marker = String(process.pid)
  if (process.env['INTEROP_ISOLATED_PID'] !== marker) {
    const self = [process.execPath, ...process.execArgv, ...process.argv.slice(1)]
    const environment = { ...process.env, INTEROP_ISOLATED_PID: marker }
    process.execve!('/usr/bin/unshare', ['unshare', '--net', '--mount', ...self], environment)
  }
  const directory = mkdtempSync(join(tmpdir(), 'interop-chart-'))
  const api = new ApiServer(directory)
  const imageByName = new Map<string, PodImage>()
  before(async () => {
    writeFileSync(join(directory, 'resolv.conf'), `nameserver ${nodeAddress}\n`)
    // The bridge has no ports, so nothing answers at the address of a deleted pod.
    await shell(`ip link set lo up
      ip link add name void up type bridge
      ip address add ${nodeAddress}/8 dev void
      echo 1 >/proc/sys/net/ipv4/ip_forward
      mount --mkdir -t tmpfs tmpfs /run/netns
      mount --bind '${directory}/resolv.conf' /etc/resolv.conf`)
    const [image] = await Promise.all([unpackImage(join(directory, 'image')), api.start()])
    imageByName.set('quorate', image)
    await Promise.all([addNodes(api), provisionVolumes(api, directory), routeServices(api)])
  })
  after(async () => {
    await api.stop()
    rmSync(directory, { recursive: true, force: true })
  })
  return { api, directory, imageByName }
}

export function shell(script: string): Promise<string> {
  return runChecked(['sh', '-ec', script])
}

async function addNodes(api: ApiServer): Promise<void> {
  for (const name of ['a', 'b', 'c']) {
    const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': name }
    const status = {
      capacity: { cpu: '64', memory: '256Gi', pods: '110', 'ephemeral-storage': '1Ti' },
    }
    await api.request('POST', '/api/v1/nodes', { metadata: { name, labels }, status })
  }
}

/** Each volume is a directory with the UID of its claim as its name. */
async function provisionVolumes(api: ApiServer, directory: string): Promise<void> {
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  await api.request('POST', '/apis/storage.k8s.io/v1/storageclasses', {
    metadata: { name: 'local', annotations },
    provisioner: 'example.com/local',
    allowVolumeExpansion: true,
  })
  await api.watch('/api/v1/persistentvolumeclaims', async ({ metadata, spec }: Claim, event) => {
    if (event !== 'ADDED') return
    const { name, namespace, uid } = metadata
    mkdirSync(join(directory, uid))
    await api.request('POST', '/api/v1/persistentvolumes', {
      metadata: { name: uid },
      spec: {
        storageClassName: 'local',
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        claimRef: { name, namespace, uid },
        hostPath: { path: join(directory, uid) },
      },
    })
  })
}

/** A connection to a Service goes to a random ready endpoint. */
async function routeServices(api: ApiServer): Promise<void> {
  const sliceByUid = new Map<string, EndpointSlice>()
  const rulesOf = ({ metadata, spec }: Service): readonly string[] =>
    [...sliceByUid.values()]
      .filter((slice) => slice.metadata.ownerReferences?.[0]?.uid === metadata.uid)
      .flatMap(({ endpoints, ports }) => {
        const ready = endpoints?.filter(({ conditions }) => conditions.ready) ?? []
        if (ready.length === 0 || spec.clusterIP === 'None') return []
        const targets = ready.map(({ addresses }, index) => `${index} : ${addresses[0]}`).join()
        // Every Service in the tests has the same port numbers as its pods.
        return `ip daddr ${spec.clusterIP} tcp dport { ${ports.map(({ port }) => port).join()} } dnat to numgen random mod ${ready.length} map { ${targets} };`
      })
  await api.watch('/apis/discovery.k8s.io/v1/endpointslices', async (it: EndpointSlice, event) => {
    if (event === 'DELETED') sliceByUid.delete(it.metadata.uid)
    else sliceByUid.set(it.metadata.uid, it)
    const { items } = await api.request<{ items: Service[] }>('GET', '/api/v1/services')
    const rules = items.flatMap(rulesOf).join(' ')
    await shell(`nft 'add table ip services; delete table ip services; table ip services {
      chain pods { type nat hook prerouting priority -100; ${rules} }
      chain tests { type nat hook output priority -100; ${rules} }
      chain hairpin { type nat hook postrouting priority 100; ct status dnat masquerade; }
    }'`)
  })
}
