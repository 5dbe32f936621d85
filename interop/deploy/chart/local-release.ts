/** A Helm release in a namespace of its own. Every pod that the scheduler places in that namespace runs as a `LocalPod`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { repositoryRoot } from '../../../harness/repository.ts'
import type { ProgramResult } from '../../../harness/run-program.ts'
import { until } from '../../../harness/wait.ts'
import { outputOf } from './api-server.ts'
import type { LocalCluster } from './local-cluster.ts'
import { LocalPod, type PodControl } from './local-pod.ts'
import type { Pod, StatefulSet } from './objects.ts'

export const chartDirectory: string = join(repositoryRoot, 'deploy', 'helm', 'quorate')

/** The name of the release, and so of its StatefulSet and Service. */
const name = 'quorate'

export class LocalRelease implements PodControl, AsyncDisposable {
  isBroken: (pod: LocalPod) => boolean = () => false
  isLagging = false
  isDisposed = false
  readonly namespace: string
  /** For each pod that has stopped, in order: its ordinal, and how many pods were still ready. */
  readonly stops: { readonly ordinal: number; readonly readyCount: number }[] = []
  readonly #cluster: LocalCluster
  readonly #podByUid = new Map<string, LocalPod>()
  readonly #runByUid = new Map<string, Promise<unknown>>()
  #failure: unknown

  constructor(cluster: LocalCluster, namespace: string) {
    this.#cluster = cluster
    this.namespace = namespace
  }

  get pods(): readonly LocalPod[] {
    return [...this.#podByUid.values()].toSorted((a, b) => a.name.localeCompare(b.name))
  }

  /** @param suffix as in "0" or "observer-0" */
  pod(suffix: string): LocalPod {
    return this.pods.find((pod) => pod.name === `${name}-${suffix}`) ?? assert.fail(suffix)
  }

  /** Creates the namespace, and starts to run its pods. */
  async open(): Promise<this> {
    const { api } = this.#cluster
    await api.createNamespace(this.namespace)
    await api.watch(`/api/v1/namespaces/${this.namespace}/pods`, (object: Pod) => {
      const { uid } = object.metadata
      const known = this.#podByUid.get(uid)
      if (known !== undefined) known.object = object
      if (this.#runByUid.has(uid) || object.spec.nodeName === undefined || this.isDisposed) return
      const run = this.#run(object).catch((error: unknown) => (this.#failure ??= error))
      this.#runByUid.set(uid, run)
    })
    return this
  }

  helm(verb: string, args: readonly string[] = [], input = ''): Promise<ProgramResult> {
    return this.#cluster.api.helm([verb, name, ...args, '--namespace', this.namespace], input)
  }

  async install(values: object, chart: string = chartDirectory): Promise<void> {
    const args = [chart, '--values=-', '--set=config.quorate\\.autopilot\\.stableAfterMs=200']
    outputOf(await this.helm('install', args, JSON.stringify(values)))
  }

  async upgrade(values: object): Promise<void> {
    const args = [chartDirectory, '--reuse-values', '--values=-']
    outputOf(await this.helm('upgrade', args, JSON.stringify(values)))
  }

  /** Scales without Helm, as an autoscaler does. */
  async scale(statefulSet: string, replicas: number): Promise<void> {
    const args = ['scale', `statefulset/${statefulSet}`, `--replicas=${replicas}`]
    outputOf(await this.#cluster.api.kubectl([...args, '--namespace', this.namespace]))
    await this.ready()
  }

  async uninstall(): Promise<void> {
    outputOf(await this.helm('uninstall'))
    await this.ready()
  }

  /** Kills these pods' containers, and lets all others start. */
  async breakPods(isBroken: (pod: LocalPod) => boolean): Promise<void> {
    this.isBroken = isBroken
    await this.until('pods to fail', () => !this.pods.some((pod) => pod.isReady && isBroken(pod)))
  }

  /** Waits until the StatefulSets have exactly their pods, all current and ready. No container may have crashed. */
  async ready(): Promise<void> {
    await this.until('all pods to be ready', async () => {
      const { pods } = this
      for (const pod of pods)
        assert.equal(pod.crashCount, 0, `${pod.name} has ended:\n${pod.sandbox.log.slice(-4000)}`)
      if (pods.some((pod) => !pod.isReady || pod.isDeleted)) return false
      const sets = await this.#cluster.api.list<StatefulSet>(this.namespace, 'statefulsets')
      const wanted = sets.reduce((sum, { spec }) => sum + spec.replicas, 0)
      return sets.every(isCurrent) && pods.length === wanted
    })
  }

  async until(what: string, isMet: () => Promise<boolean> | boolean): Promise<void> {
    const check = (): Promise<boolean> | boolean => {
      assert.ifError(this.#failure)
      return isMet()
    }
    await until(check, { what, timeoutMs: 180_000, explain: () => this.logs() })
  }

  logs(): string {
    return this.pods.map((pod) => `--- ${pod.name}\n${pod.sandbox.log.slice(-4000)}`).join('\n')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isDisposed = true
    await Promise.all(this.#runByUid.values())
  }

  async #run(object: Pod): Promise<void> {
    const pod = new LocalPod(this.#cluster, object, this)
    this.#podByUid.set(object.metadata.uid, pod)
    const lastOutput = await pod.run()
    if (this.isDisposed) return
    // Not the exit code: SIGTERM may reach a server that has left while its process is already exiting.
    if (lastOutput !== undefined && pod.name.startsWith(name))
      assert.match(lastOutput, /SERVER_STOPPED/)
    this.stops.push({
      ordinal: pod.ordinal,
      readyCount: this.pods.filter((it) => it.isReady).length,
    })
    await this.#cluster.api.request('DELETE', `${pod.path}?gracePeriodSeconds=0`)
    this.#podByUid.delete(object.metadata.uid)
  }
}

function isCurrent({ metadata, spec, status }: StatefulSet): boolean {
  const { observedGeneration, updatedReplicas = 0 } = status
  return observedGeneration === metadata.generation && updatedReplicas === spec.replicas
}
