/** One scenario on one cluster. The load runs in other processes, so it does not delay the bystanders and can be killed at any time. */
import { fork } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as elapsed } from 'node:timers/promises'
import { createAt } from '../../harness/node-calls.ts'
import { runChecked } from '../../harness/run-program.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import type { Report } from '../runner/record.ts'
import type { Cluster } from '../servers/cluster.ts'
import { type CrowdPlan, times } from './crowd.ts'
import { countError, errorCountsByName } from './light-client.ts'
import type { Progress } from './load-process.ts'
import { type PhaseResult, summarise } from './outcome.ts'
import { setData, sync } from './requests.ts'
import { type Phase, root, scenarios } from './scenarios.ts'
import { ServerMeter } from './server-meter.ts'

interface TrialPlan extends Omit<CrowdPlan, 'ports'> {
  readonly name: string
  readonly limitSeconds: number
}

export class Trial implements Disposable {
  readonly #cluster: Cluster
  readonly #plan: TrialPlan
  readonly #resources = new DisposableStack()
  /** Resolves with the reason why the trial cannot continue. */
  readonly #failure = Promise.withResolvers<string>()
  /** Of the servers that no fault has killed. */
  readonly #metersByServer = new Map<ServerProcess, ServerMeter>()
  #loads: readonly (() => Promise<Phase | null>)[] = []
  #epoch = 0

  constructor(cluster: Cluster, plan: TrialPlan) {
    this.#cluster = cluster
    this.#plan = plan
  }

  /** Reports each phase as it ends, and then the whole scenario. */
  async run(report: Report): Promise<void> {
    const { name, scale } = this.#plan
    const version = await this.#start()
    const results: PhaseResult[] = []
    let next: Phase | string | null = { name: 'setup' }
    while (next !== null && typeof next !== 'string') {
      const phase: Phase = next
      const startMs = performance.now()
      next = await Promise.race([this.#runPhase(phase).catch(String), this.#failure.promise])
      const result: PhaseResult = {
        phase,
        failure: typeof next === 'string' ? next.split('\n')[0] : undefined,
        seconds: (performance.now() - startMs) / 1_000,
        elections: await this.#newEpochCount(),
        readings: [...this.#metersByServer.values()].map((meter) => meter.read()),
        errors: [...errorCountsByName],
      }
      errorCountsByName.clear()
      results.push(result)
      report(`${name}: ${phase.name}`, summarise([result]))
    }
    const total = summarise(results)
    if (total['outcome'] === 'failed') process.stderr.write(`${this.#cluster.logTails()}\n`)
    report(name, { ...total, scale, version })
  }

  [Symbol.dispose](): void {
    this.#resources.dispose()
  }

  /** @returns the servers' version */
  async #start(): Promise<string> {
    const cluster = this.#cluster
    const { name, scale, limitSeconds } = this.#plan
    const { processCount = 1, timeFactor = 1, hasSmallSegments } = scenarios[name]!
    const library = hasSmallSegments ? join(cluster.directory, 'small-segments.so') : undefined
    const source = join(import.meta.dirname, 'small-segments.c')
    if (library !== undefined) await runChecked(['cc', '-shared', '-fPIC', '-o', library, source])

    await Promise.all(cluster.members.map((server) => server.start()))
    await cluster.awaitServing()
    const leader = await cluster.awaitLeader()
    const version = await cluster.version()
    await createAt(leader, root)
    for (const server of cluster.members) {
      const meter = this.#resources.use(new ServerMeter(server))
      this.#metersByServer.set(server, meter)
      void server.program.exited.then(
        ({ code, signal }) =>
          this.#metersByServer.has(server) &&
          this.#failure.resolve(`a server exited (${signal ?? code})`),
      )
    }
    const seconds = limitSeconds * timeFactor
    this.#resources.use(
      setTimeout(this.#failure.resolve, 1_000 * seconds, `not done in ${seconds} s`),
    )
    await Promise.race([this.#settle(), this.#failure.promise])
    await this.#newEpochCount()
    for (const meter of this.#metersByServer.values()) meter.read()
    errorCountsByName.clear()

    const ports = [...new Set([leader, ...cluster.members])].map(({ port }) => port)
    const plan = { ports, scale: scale / processCount }
    this.#loads = times(processCount, () => this.#startLoad(plan, library))
    return version
  }

  /** @returns a function that runs one phase, and returns the next */
  #startLoad(plan: CrowdPlan, library: string | undefined): () => Promise<Phase | null> {
    const script = join(import.meta.dirname, 'load-process.ts')
    const env = { ...process.env, LD_PRELOAD: library }
    const child = fork(script, [JSON.stringify([this.#plan.name, plan])], { env })
    let ended: (next: Phase | null) => void
    this.#resources.defer(() => void child.kill('SIGKILL'))
    for (const event of ['exit', 'error'])
      child.on(event, () => this.#failure.resolve('a load process exited'))
    child.on('message', ({ errors, next }: Progress) => {
      for (const [name, count] of errors) countError(name, count)
      if (next !== undefined) ended(next)
    })
    return () => {
      child.send('run')
      return new Promise((resolve) => (ended = resolve))
    }
  }

  async #runPhase({ fault }: Phase): Promise<Phase | null> {
    if (fault !== undefined) await this.#inject(fault)
    const [next] = await Promise.all(this.#loads.map((runPhase) => runPhase()))
    await this.#settle()
    return next ?? null
  }

  async #inject(fault: Phase['fault']): Promise<void> {
    const leader = await this.#cluster.awaitLeader()
    const followers = this.#cluster.running.filter((server) => server !== leader)
    const victim = fault === 'kill leader' ? leader : followers[0]!
    this.#metersByServer.get(victim)![Symbol.dispose]()
    this.#metersByServer.delete(victim)
    await victim.kill()
  }

  /** Waits until every server serves and has caught up. The write makes the zxid show the current epoch. */
  async #settle(): Promise<void> {
    for (const { bystander } of this.#metersByServer.values()) {
      await bystander.call(setData('/', null))
      while (bystander.isAlive && !(await bystander.call(sync))) await elapsed(100)
    }
  }

  async #newEpochCount(): Promise<number> {
    const before = this.#epoch
    for (const state of await Promise.all(this.#cluster.running.map((server) => server.state())))
      this.#epoch = Math.max(this.#epoch, Number((state?.zxid ?? 0n) >> 32n))
    return this.#epoch - before
  }
}
