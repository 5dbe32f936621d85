/**
 * Stands in for the scheduler and the kubelet of one namespace, so that the real StatefulSet controller can run.
 *
 * No server runs: a pod is ready unless `isBroken` says otherwise. The preStop hook of a deleted pod does run, and the pod stays
 * ready until its hook has ended.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ChildProgram } from '../../../harness/child-program.ts'
import { eventually } from '../../../harness/wait.ts'
import { type ApiServer, outputOf } from './api-server.ts'
import { LocalPod } from './local-pod.ts'
import type { KubernetesObject, Pod } from './objects.ts'

export interface SimulatedPod {
  readonly name: string
  readonly ordinal: number
  /** The ConfigMap that the pod mounts, and its data when the pod started. */
  readonly configMap: KubernetesObject
  readonly local: LocalPod
  isReady: boolean
  hook?: ChildProgram
}

export class SimulatedNode {
  isBroken: (pod: SimulatedPod) => boolean = () => false
  /** For each pod that has stopped, in order: its ordinal, and how many pods were still ready. */
  readonly stops: { readonly ordinal: number; readonly readyCount: number }[] = []
  readonly #api: ApiServer
  readonly #namespace: string
  readonly #directory: string
  readonly #podByUid = new Map<string, SimulatedPod>()
  #token: string | undefined

  constructor(api: ApiServer, namespace: string, directory: string) {
    this.#api = api
    this.#namespace = namespace
    this.#directory = join(directory, namespace)
  }

  get pods(): readonly SimulatedPod[] {
    return [...this.#podByUid.values()].toSorted((a, b) => a.ordinal - b.ordinal)
  }

  /** Runs the node until the condition is met, and at least once. */
  async until(what: string, isMet: () => boolean): Promise<void> {
    const explain = (): string =>
      this.pods.map((pod) => `${pod.name}, ready: ${pod.isReady}\n${pod.local.log}`).join('\n')
    await eventually({ what, timeoutMs: 60_000, explain }, async () => {
      for (const pod of await this.list<Pod>('pods')) await this.#synchronize(pod)
      return isMet() || undefined
    })
  }

  async list<Item>(resource: string): Promise<readonly Item[]> {
    const body = await this.#api.request('GET', this.#path(resource))
    return (JSON.parse(body) as { items: Item[] }).items
  }

  async deletePod(pod: SimulatedPod): Promise<void> {
    await this.#api.request('DELETE', this.#path(`pods/${pod.name}`))
  }

  async dispose(): Promise<void> {
    for (const pod of this.pods) await pod.hook?.kill()
  }

  async #synchronize(object: Pod): Promise<void> {
    const { name, uid, deletionTimestamp } = object.metadata
    const path = this.#path(`pods/${name}`)
    const pod = this.#podByUid.get(uid) ?? (await this.#start(object))
    if (pod.isReady === this.isBroken(pod)) {
      pod.isReady = !pod.isReady
      // A time in the past satisfies minReadySeconds.
      const lastTransitionTime = '2020-01-01T00:00:00Z'
      const conditions = [
        { type: 'Ready', status: pod.isReady ? 'True' : 'False', lastTransitionTime },
      ]
      await this.#api.request('PATCH', `${path}/status`, {
        status: { phase: 'Running', conditions },
      })
    }
    if (deletionTimestamp === undefined) return
    // A broken pod has no container in which to run the hook.
    if (pod.isReady) pod.hook ??= await pod.local.startPreStopHook()
    if (pod.hook?.isRunning === true) return
    this.#podByUid.delete(uid)
    const readyCount = this.pods.filter(({ isReady }) => isReady).length
    this.stops.push({ ordinal: pod.ordinal, readyCount })
    await this.#api.request('DELETE', `${path}?gracePeriodSeconds=0`)
  }

  async #start(object: Pod): Promise<SimulatedPod> {
    const { name, uid } = object.metadata
    // The API server gives a grace period only to a pod that is on a node.
    const binding = { metadata: { name }, target: { name: 'node' } }
    await this.#api.request('POST', this.#path(`pods/${name}/binding`), binding)
    const account = ['token', object.spec.serviceAccountName, '--namespace', this.#namespace]
    this.#token ??= outputOf(await this.#api.kubectl(['create', ...account]))
    const configMaps = await this.list<KubernetesObject>('configmaps')
    const secrets = await this.list<KubernetesObject>('secrets')
    const local = new LocalPod({
      name,
      address: '127.0.0.1',
      root: join(this.#directory, uid),
      template: object,
      objects: [
        ...configMaps.map((one) => ({ ...one, kind: 'ConfigMap' })),
        ...secrets.map((one) => ({ ...one, kind: 'Secret' })),
      ],
      serviceAccountFiles: {
        token: this.#token,
        'ca.crt': readFileSync(this.#api.authority.cert, 'utf8'),
      },
      environment: {
        KUBERNETES_SERVICE_HOST: '127.0.0.1',
        KUBERNETES_SERVICE_PORT: String(this.#api.port),
      },
    })
    const mounted = object.spec.volumes.find((volume) => volume.name === 'config')!.configMap!
    const configMap = configMaps.find(({ metadata }) => metadata.name === mounted.name)!
    const pod = { name, ordinal: Number(name.split('-').at(-1)), configMap, local, isReady: false }
    this.#podByUid.set(uid, pod)
    return pod
  }

  #path(resource: string): string {
    return `/api/v1/namespaces/${this.#namespace}/${resource}`
  }
}
