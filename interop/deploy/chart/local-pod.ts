/** Stands in for the kubelet of one scheduled pod: it restarts and probes the container, reports its status, and terminates it. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChildProgram } from '../../../harness/child-program.ts'
import type { LocalCluster } from './local-cluster.ts'
import type { Container, Pod } from './objects.ts'
import { PodSandbox } from './pod-sandbox.ts'

type ProbeName = 'startupProbe' | 'livenessProbe' | 'readinessProbe'

/** How a test interferes with its pods. */
export interface PodControl {
  /** The container of a broken pod is killed, and does not start. */
  readonly isBroken: (pod: LocalPod) => boolean
  /** Whether the node has yet to notice deletions. */
  readonly isLagging: boolean
  readonly isDisposed: boolean
}

const pollMs = 100
const restartDelayMs = 3000

export class LocalPod {
  readonly name: string
  readonly ordinal: number
  readonly sandbox: PodSandbox
  /** The latest version. */
  object: Pod
  /** As the API server has it. */
  isReady = false
  /** How often the container has exited by itself, or has failed its liveness probe. */
  crashCount = 0
  readonly #cluster: LocalCluster
  readonly #control: PodControl
  readonly #container: Container

  constructor(cluster: LocalCluster, object: Pod, control: PodControl) {
    this.name = object.metadata.name
    this.ordinal = Number(this.name.split('-').at(-1))
    this.sandbox = new PodSandbox(cluster, object)
    this.object = object
    this.#cluster = cluster
    this.#control = control
    this.#container = object.spec.containers[0]
  }

  get isDeleted(): boolean {
    return this.object.metadata.deletionTimestamp !== undefined && !this.#control.isLagging
  }

  get path(): string {
    return `/api/v1/namespaces/${this.object.metadata.namespace}/pods/${this.name}`
  }

  port(name: string): number | undefined {
    return this.#container.ports.find((port) => port.name === name)?.containerPort
  }

  /** Runs the pod until it is deleted. @returns the container's last output, if it was ready when it was asked to stop */
  async run(): Promise<string | undefined> {
    const control = this.#control
    const isDown = (): boolean => control.isDisposed || control.isBroken(this)
    let lastOutput: string | undefined
    await this.sandbox.create()
    await this.#report(false)
    for (; !this.isDeleted && !control.isDisposed; await delay(pollMs)) {
      if (isDown()) continue
      const program = await this.sandbox.startContainer()
      const probing = this.#probe(program)
      const runWhile = async (holds: () => boolean): Promise<void> => {
        while (program.isRunning && !isDown() && holds()) await delay(pollMs)
      }
      await runWhile(() => !this.isDeleted)
      const hasCrashed = !program.isRunning
      if (hasCrashed) this.crashCount++
      else if (!isDown()) {
        const wasReady = this.isReady
        const deadline = Date.parse(this.object.metadata.deletionTimestamp!)
        const { lifecycle } = this.#container
        await using hook = lifecycle && (await this.sandbox.exec(lifecycle.preStop.exec.command))
        await runWhile(() => hook?.isRunning === true && Date.now() < deadline)
        if (program.isRunning) await this.sandbox.exec(['sh', '-c', 'kill 1'])
        await runWhile(() => Date.now() < deadline)
        if (wasReady && !isDown()) lastOutput = program.logTail(40)
      }
      await program.kill()
      await probing
      await this.#report(false)
      if (hasCrashed) await delay(restartDelayMs)
    }
    await this.sandbox.remove()
    return lastOutput
  }

  async passes(name: ProbeName): Promise<boolean> {
    const { httpGet, exec, timeoutSeconds } = this.#container[name]!
    if (httpGet === undefined) {
      await using check = await this.sandbox.exec(exec!.command)
      await Promise.race([check.exited, delay(timeoutSeconds * 1000, 0, { ref: false })])
      return check.exitCode === 0
    }
    const url = `http://${this.sandbox.address}:${this.port(httpGet.port)}${httpGet.path}`
    const signal = AbortSignal.timeout(timeoutSeconds * 1000)
    const response = await fetch(url, { signal, headers: { connection: 'close' } }).catch(() => {})
    return response?.ok === true
  }

  async #probe(program: ChildProgram): Promise<void> {
    for await (const hasStarted of this.#verdicts('startupProbe', program)) {
      if (hasStarted) break
      await program.kill()
    }
    const liveness = (async () => {
      for await (const isAlive of this.#verdicts('livenessProbe', program))
        if (!isAlive && !this.isDeleted) await program.kill()
    })()
    for await (const isReady of this.#verdicts('readinessProbe', program))
      if (isReady !== this.isReady) await this.#report(isReady)
    await liveness
  }

  /** Yields each success, and each failure from the threshold on, until the container exits. */
  async *#verdicts(name: ProbeName, program: ChildProgram): AsyncGenerator<boolean> {
    const probe = this.#container[name]
    if (probe === undefined) return
    let failureCount = 0
    for (let seconds = probe.initialDelaySeconds ?? 0; ; seconds = probe.periodSeconds) {
      await Promise.race([program.exited, delay(seconds * 1000, 0, { ref: false })])
      if (!program.isRunning) return
      failureCount = (await this.passes(name)) ? 0 : failureCount + 1
      if (failureCount === 0 || failureCount >= probe.failureThreshold) yield failureCount === 0
    }
  }

  async #report(isReady: boolean): Promise<void> {
    const lastTransitionTime = new Date().toISOString()
    const conditions = [{ type: 'Ready', status: isReady ? 'True' : 'False', lastTransitionTime }]
    const status = { phase: 'Running', podIP: this.sandbox.address, conditions }
    await this.#cluster.api.request('PATCH', `${this.path}/status`, { status })
    this.isReady = isReady
  }
}
