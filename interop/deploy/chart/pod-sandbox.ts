/** Stands in for the container runtime. A pod gets a new address and its volumes, and runs as process 1 in a read-only image. */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ChildProgram } from '../../../harness/child-program.ts'
import { apiPort, nodeAddress } from './api-server.ts'
import { type LocalCluster, type PodImage, shell } from './local-cluster.ts'
import type { KubernetesObject, Pod, Volume } from './objects.ts'

let podCount = 0

export class PodSandbox {
  readonly address: string = `10.1.${++podCount >> 7}.${(podCount & 127) + 1}`
  readonly directoryByVolume: Map<string, string> = new Map()
  /** The ConfigMap that the pod mounts, as it was when the pod started. */
  configMap: KubernetesObject | undefined
  /** Variables for the next start of the container. */
  overrides: Readonly<Record<string, string>> = {}
  readonly #link = `pod${podCount}`
  readonly #cluster: LocalCluster
  readonly #pod: Pod
  readonly #image: PodImage

  constructor(cluster: LocalCluster, pod: Pod) {
    this.#cluster = cluster
    this.#pod = pod
    const { image } = pod.spec.containers[0]
    this.#image = cluster.imageByName.get(/([^/]+):[^/]+$/.exec(image)![1]!) ?? assert.fail(image)
    mkdirSync(this.#file('root'), { recursive: true })
    writeFileSync(this.#file('log'), '')
  }

  /** The output of the container, its hook and its probes. */
  get log(): string {
    return readFileSync(this.#file('log'), 'utf8')
  }

  async create(): Promise<void> {
    const { metadata, spec } = this.#pod
    for (const volume of spec.volumes)
      this.directoryByVolume.set(volume.name, await this.#createVolume(volume))
    const domain = `${metadata.namespace}.svc.cluster.local`
    const names = `${metadata.name}.${spec.subdomain}.${domain} ${metadata.name}`
    writeFileSync(this.#file('hosts'), `127.0.0.1 localhost\n${this.address} ${names}\n`)
    const search = `search ${domain} svc.cluster.local cluster.local\noptions ndots:5`
    writeFileSync(this.#file('resolv.conf'), `nameserver ${nodeAddress}\n${search}\n`)
    const link = this.#link
    await shell(`ip netns add ${link}
      ip link add name ${link} up type veth peer name eth0 netns ${link}
      ip route add ${this.address} dev ${link} src ${nodeAddress}
      printf '%s\n' 'link set lo up' 'link set eth0 up' 'address add ${this.address} dev eth0' \
        'route add default via ${nodeAddress} dev eth0 onlink' | ip -n ${link} -batch -`)
  }

  async remove(): Promise<void> {
    await shell(`ip link delete ${this.#link}; ip netns delete ${this.#link}`)
  }

  /** Also writes the script `exec-NAMESPACE-POD` in the cluster's directory, which runs a command in the container. */
  async startContainer(): Promise<ChildProgram> {
    const { metadata, spec } = this.#pod
    const { command, args = [], securityContext, volumeMounts } = spec.containers[0]
    const { runAsUser, runAsGroup, fsGroup } = { ...spec.securityContext, ...securityContext }
    const root = this.#file('root')
    const bind = (from: string, to: string, isReadOnly = true): string =>
      `if [ -f '${from}' ]; then mkdir -p '${root}${dirname(to)}'; touch '${root}${to}'; fi
      [ -e '${from}' ] || mkdir -m 2777 '${from}'
      mount --mkdir --bind -o ${isReadOnly ? 'ro' : 'rw'} '${from}' '${root}${to}'`
    const enter = `env -i ${this.#variables()} /usr/sbin/chroot --userspec=${runAsUser}:${runAsGroup} --groups=${fsGroup} '${root}' "$@"`
    const script = [
      `hostname ${metadata.name}; cd '${this.#file('')}'`,
      'mount --mkdir -t tmpfs tmpfs layer; mkdir layer/upper layer/work',
      `mount -t overlay -o 'lowerdir=${this.#image.root},upperdir=layer/upper,workdir=layer/work' overlay root`,
      'mount --mkdir -t proc proc root/proc; mount --mkdir -t tmpfs tmpfs root/dev',
      'cp -a /dev/null /dev/random /dev/urandom root/dev; ln -s /proc/self/fd root/dev',
      'mkdir -p root/etc; cp hosts resolv.conf root/etc',
      ...(this.#image.borrowed ?? []).map((path) => bind(path, path)),
      ...volumeMounts.map(({ name, mountPath, subPath = '', readOnly = false }) =>
        bind(join(this.directoryByVolume.get(name)!, subPath), mountPath, readOnly),
      ),
      `mount -o remount,bind,ro root; echo Container started; exec ${enter}`,
    ].join('\n')
    const isolate = [`--net=/run/netns/${this.#link}`, 'unshare', '-mupf', 'sh', '-ec', script]
    const program = await this.#run('nsenter', [...isolate, 'sh', ...command, ...args])
    const children = `/proc/${program.pid}/task/${program.pid}/children`
    writeFileSync(this.#execScript, `exec nsenter -m -u -p -n -t $(cat ${children}) ${enter}`)
    await program.awaitOutput(/Container started/)
    return program
  }

  exec(command: readonly string[]): Promise<ChildProgram> {
    return this.#run('sh', [this.#execScript, ...command])
  }

  #run(command: string, args: readonly string[]): Promise<ChildProgram> {
    return ChildProgram.start({ command, args, logFile: this.#file('log'), isGroup: true })
  }

  /** As in the downward API, a missing label gives an empty value. */
  #variables(): string {
    const { metadata, spec } = this.#pod
    const variables: Record<string, string> = {
      ...this.#image.environment,
      KUBERNETES_SERVICE_HOST: 'kubernetes.test',
      KUBERNETES_SERVICE_PORT: String(apiPort),
      ...this.overrides,
    }
    for (const { name, value, valueFrom } of spec.containers[0].env) {
      const [field, label = ''] = valueFrom?.fieldRef.fieldPath.split("'") ?? []
      variables[name] =
        field === 'metadata.name' ? metadata.name : (value ?? metadata.labels[label] ?? '')
    }
    return Object.entries(variables)
      .map((pair) => `'${pair.join('=')}'`)
      .join(' ')
  }

  async #createVolume(volume: Volume): Promise<string> {
    const claimName = volume.persistentVolumeClaim?.claimName
    const claim =
      claimName && (await this.#request<KubernetesObject>(`persistentvolumeclaims/${claimName}`))
    const path = claim
      ? join(this.#cluster.directory, claim.metadata.uid)
      : this.#file(`volume-${volume.name}`)
    if (!existsSync(path)) mkdirSync(path)
    const mode = (volume.configMap ?? volume.secret ?? volume.projected)?.defaultMode
    for (const [name, text] of await this.#filesOf(volume))
      writeFileSync(join(path, name), text, { mode })
    const { fsGroup, fsGroupChangePolicy } = this.#pod.spec.securityContext
    await shell(`cd '${path}'; [ ${fsGroupChangePolicy}$(stat -c %g .) != OnRootMismatch${fsGroup} ] || exit 0
      chgrp -R ${fsGroup} .; chmod -R g+r${mode === undefined ? 'w' : ''}X .; chmod g+s .`)
    return path
  }

  async #filesOf({ configMap, secret, projected }: Volume): Promise<[string, string][]> {
    if (configMap !== undefined) {
      this.configMap = await this.#request<KubernetesObject>(`configmaps/${configMap.name}`)
      return Object.entries(this.configMap.data!)
    }
    if (secret !== undefined) {
      const { data = {} } = await this.#request<KubernetesObject>(`secrets/${secret.secretName}`)
      const items = secret.items ?? Object.keys(data).map((key) => ({ key, path: key }))
      return items.map(({ key, path }) => [path, atob(data[key]!)])
    }
    if (projected === undefined) return []
    const { metadata, spec } = this.#pod
    const { status } = await this.#request<{ status: { token: string } }>(
      `serviceaccounts/${spec.serviceAccountName}/token`,
      { spec: { boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name: metadata.name } } },
    )
    const authority = readFileSync(this.#cluster.api.authority.cert, 'utf8')
    return Object.entries({ token: status.token, 'ca.crt': authority })
  }

  #request<Reply>(resource: string, body?: object): Promise<Reply> {
    const path = `/api/v1/namespaces/${this.#pod.metadata.namespace}/${resource}`
    return this.#cluster.api.request(body === undefined ? 'GET' : 'POST', path, body)
  }

  get #execScript(): string {
    const { namespace, name } = this.#pod.metadata
    return join(this.#cluster.directory, `exec-${namespace}-${name}`)
  }

  #file(name: string): string {
    return join(this.#cluster.directory, this.#pod.metadata.uid, name)
  }
}
