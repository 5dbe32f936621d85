/**
 * A release of the chart in a real API server, with its pods as local processes.
 *
 * This class stands in for the StatefulSet controller and the cluster's DNS. Each pod has a loopback address of its own.
 */
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../../harness/wait.ts'
import { repositoryRoot } from '../../../harness/repository.ts'
import { freePorts } from '../../../harness/ports.ts'
import { type ApiServer, outputOf } from './api-server.ts'
import { LocalPod } from './local-pod.ts'
import { isStatefulSet, type KubernetesObject, type StatefulSet } from './objects.ts'

export const chartDirectory: string = join(repositoryRoot, 'deploy', 'helm', 'quorate')

/** The name of the release, and so of its StatefulSet and Service. */
const name = 'quorate'

export class LocalRelease {
  readonly #api: ApiServer
  readonly #namespace: string
  readonly #directory: string
  readonly #pods = new Map<string, LocalPod>()
  readonly #hosts: Record<string, string> = {}
  readonly #addresses = new Map<string, string>()
  #token: string | undefined

  constructor(api: ApiServer, namespace: string, directory: string) {
    this.#api = api
    this.#namespace = namespace
    this.#directory = join(directory, namespace)
    mkdirSync(this.#directory)
  }

  get pods(): readonly LocalPod[] {
    return [...this.#pods.values()]
  }

  /** @param suffix as in "0" or "observer-0" */
  pod(suffix: string): LocalPod {
    return this.#pods.get(`${name}-${suffix}`) ?? assert.fail(`there is no pod ${name}-${suffix}`)
  }

  async install(values: Readonly<Record<string, unknown>>): Promise<void> {
    const file = join(this.#directory, 'local-values.json')
    // A reinstallation keeps the ports, which are part of the membership.
    if (!existsSync(file)) writeFileSync(file, JSON.stringify(await localValues('tls' in values)))
    await this.#helm(['install', '--values', file], values)
  }

  upgrade(values: object): Promise<void> {
    return this.#helm(['upgrade', '--reuse-values'], values)
  }

  /** Scales without Helm, as an autoscaler does. */
  async scale(statefulSet: string, replicas: number): Promise<void> {
    await this.#kubectl('scale', `statefulset/${statefulSet}`, `--replicas=${replicas}`)
    await this.reconcile()
  }

  async uninstall(): Promise<void> {
    outputOf(await this.#api.helm(['uninstall', name, '--namespace', this.#namespace]))
    await this.reconcile()
    // The token ends with its service account.
    this.#token = undefined
  }

  /** Deletes a pod, as an eviction or a rolling update does. The next reconciliation replaces it. */
  async deletePod(pod: LocalPod): Promise<void> {
    await pod.terminate()
    this.#pods.delete(pod.name)
    for (const [host, address] of Object.entries(this.#hosts))
      if (address === pod.address) delete this.#hosts[host]
    this.#publishHosts()
  }

  /** Creates the missing pods and deletes the surplus ones, all at once as with the policy Parallel. */
  async reconcile(): Promise<void> {
    const kinds = 'statefulsets,configmaps,secrets'
    const objects = await this.#api.list<KubernetesObject>(this.#namespace, kinds)
    const wanted = new Map<string, StatefulSet>()
    for (const set of objects.filter(isStatefulSet))
      for (let ordinal = 0; ordinal < set.spec.replicas; ordinal++)
        wanted.set(`${set.metadata.name}-${ordinal}`, set)
    const surplus = this.pods.filter((pod) => !wanted.has(pod.name))
    await Promise.all(surplus.map((pod) => this.deletePod(pod)))
    for (const [podName, set] of wanted)
      if (!this.#pods.has(podName)) await this.#createPod(podName, set, objects)
  }

  /** Waits until every pod is ready. Meanwhile it points the Service at a ready pod. */
  async ready(): Promise<void> {
    await this.until('all pods to be ready', async () => {
      let readyCount = 0
      for (const pod of this.pods) {
        assert.ok(pod.isRunning, `${pod.name} has ended:\n${pod.log.slice(-4000)}`)
        if (!(await pod.passes('readinessProbe'))) continue
        readyCount++
        this.#hosts[`${name}.${this.#namespace}.svc.cluster.local`] = pod.address
      }
      this.#publishHosts()
      return readyCount === this.#pods.size
    })
  }

  async until(what: string, isMet: () => Promise<boolean> | boolean): Promise<void> {
    const explain = (): string =>
      this.pods.map((pod) => `--- ${pod.name}\n${pod.log.slice(-4000)}`).join('\n')
    await eventually(
      { what, timeoutMs: 120_000, explain },
      async () => (await isMet()) || undefined,
    )
  }

  async dispose(): Promise<void> {
    await Promise.all(this.pods.map((pod) => pod.kill()))
  }

  async #createPod(
    podName: string,
    { spec }: StatefulSet,
    objects: readonly KubernetesObject[],
  ): Promise<void> {
    this.#token ??= await this.#kubectl('create', 'token', spec.template.spec.serviceAccountName)
    const address = this.#addresses.get(podName) ?? `127.0.0.${this.#addresses.size + 2}`
    this.#addresses.set(podName, address)
    const pod = new LocalPod({
      name: podName,
      address,
      root: join(this.#directory, podName),
      template: spec.template,
      objects,
      serviceAccountFiles: {
        token: this.#token,
        'ca.crt': readFileSync(this.#api.authority.cert, 'utf8'),
      },
      environment: {
        KUBERNETES_SERVICE_HOST: '127.0.0.1',
        KUBERNETES_SERVICE_PORT: String(this.#api.port),
        CLUSTER_HOSTS: this.#hostsFile,
      },
    })
    this.#pods.set(podName, pod)
    this.#hosts[`${podName}.${spec.serviceName}.${this.#namespace}.svc.cluster.local`] = address
    this.#publishHosts()
    await pod.start()
  }

  #publishHosts(): void {
    writeFileSync(`${this.#hostsFile}.new`, JSON.stringify(this.#hosts))
    renameSync(`${this.#hostsFile}.new`, this.#hostsFile)
  }

  get #hostsFile(): string {
    return join(this.#directory, 'hosts.json')
  }

  async #helm(args: readonly string[], values: object): Promise<void> {
    const target = [name, chartDirectory, '--namespace', this.#namespace, '--values=-']
    outputOf(await this.#api.helm([...args, ...target], JSON.stringify(values)))
    await this.reconcile()
  }

  async #kubectl(...args: readonly string[]): Promise<string> {
    return outputOf(await this.#api.kubectl([...args, '--namespace', this.#namespace]))
  }
}

/** The pods share one network stack, so each binds only its own address. */
async function localValues(usesTls: boolean): Promise<object> {
  const [client, secureClient, quorum, election, admin] = await freePorts(5)
  const addressKeys = [
    usesTls ? 'secureClientPortAddress' : 'clientPortAddress',
    'admin.serverAddress',
  ]
  return {
    ports: { client, secureClient, quorum, election, admin },
    config: { quorumListenOnAllIPs: false, 'quorate.autopilot.stableAfterMs': 200 },
    extraEnv: [{ name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }],
    extraArgs: addressKeys.flatMap((key) => ['--set', `${key}=$(POD_IP)`]),
  }
}
