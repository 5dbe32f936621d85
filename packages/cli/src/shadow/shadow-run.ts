/** One run of a shadow: it connects the replica with the comparisons, and runs them side by side. */
import { counted } from '@quorate/protocol/platform/message-parts'
import type { LogLine } from '@quorate/server/logging/server-log'
import type { ShadowReplica, ShadowReplicaOptions } from '@quorate/server/shadow-replica'
import type { Tree } from '@quorate/tree/tree'
import type { Failure } from '../arguments/command.ts'
import type { Client } from '../connection/tool-session.ts'
import type { Messages } from '../terminal/messages.ts'
import { DigestComparison } from './digest-comparison.ts'
import { pursueLeaders } from './leader-pursuit.ts'
import type { Leader, LeaderSearch } from './leader-search.ts'
import type { Finding, Observations } from './observations.ts'
import { pause } from './pause.ts'
import { ReadSampler } from './read-sampler.ts'
import type { ShadowArguments } from './shadow-arguments.ts'
import { copyBytesOf } from './shadow-directory.ts'
import { lagging, ShadowError } from './shadow-error.ts'
import { progressText, reportOf, type ShadowReport } from './shadow-report.ts'
import { TreeReview } from './tree-review.ts'
import { startWatchdog } from './watchdog.ts'

interface RunParts {
  readonly options: ShadowArguments
  readonly config: ShadowReplicaOptions['config']
  readonly search: LeaderSearch
  readonly seen: Observations
  readonly messages: Messages
  readonly stop: AbortController
}

export class ShadowRun {
  readonly #parts: RunParts
  readonly #sampler: ReadSampler
  readonly #review: TreeReview
  #diskBytesMax = 0

  constructor(parts: RunParts) {
    this.#parts = parts
    this.#sampler = new ReadSampler(parts.seen)
    this.#review = new TreeReview(parts.seen, parts.config.aclSchemes)
  }

  replicaOptions(): ShadowReplicaOptions {
    const { options, config, search, seen } = this.#parts
    const secretFile = options.joinSecretFile ?? config.join?.secretFile
    const digests = new DigestComparison(seen)
    // Memory may not suffice for two trees while a snapshot is loaded.
    let current: WeakRef<Tree>
    return {
      config,
      proof: search.hasOnlyQuorate ? { secretFile } : undefined,
      log: { write: (line) => this.#logged(line) },
      digestMismatched: (mismatch) => digests.mismatched(mismatch),
      observer: {
        loaded: (tree, cause) => {
          current = new WeakRef(tree)
          if (cause === 'replaced') seen.counts.snapshots++
          seen.counts.nodes = tree.znodes.count
          digests.loaded()
          this.#review.loaded(tree)
        },
        applied: (zxid, bytes, start, end) => {
          const tree = current.deref()!
          const txn = bytes.subarray(start, end)
          seen.counts.nodes = tree.znodes.count
          digests.applied(tree, zxid, txn)
          this.#sampler.applied(txn)
        },
      },
    }
  }

  /** Runs until it is stopped or fails, and has left the leader by then. It does not wait for a stalled disk. */
  async compare(replica: ShadowReplica, leader: Leader): Promise<ShadowReport> {
    const { options, search, seen, messages, stop } = this.#parts
    const { lagMsMax, directory } = options
    const frozen = lagging(
      `it was frozen for ${lagMsMax / 1_000} s. Do not suspend it or pause its output.`,
    )
    const stopWatchdog = await startWatchdog(lagMsMax, () => stop.abort(frozen))
    const startMs = performance.now()
    const tasks = Promise.all([this.#sample(replica), this.#reviewTree(replica)])
    void this.#showProgress()
    let failure: Finding | null = null
    try {
      const pursuit = { replica, search, seen, lagMsMax, signal: stop.signal, warn: messages.warn }
      await pursueLeaders(pursuit, leader)
      if (stop.signal.reason === frozen) throw frozen
    } catch (error) {
      if (!(error instanceof ShadowError)) throw error
      failure = { code: error.code, message: error.message }
    } finally {
      replica.leave()
      stopWatchdog()
      stop.abort()
    }
    const durationMs = Math.round(performance.now() - startMs)
    await tasks
    const measured = new AbortController()
    void this.#measureDisk().then(() => measured.abort())
    await pause(2_000, measured.signal)
    const facts = { directory, versions: [...search.versions], durationMs, failure }
    return reportOf(seen, { ...facts, diskBytesMax: this.#diskBytesMax })
  }

  /** What a server would warn about is a finding. */
  #logged({ level, code, message, fields }: LogLine): void {
    const { seen, messages } = this.#parts
    const path = fields?.['path']
    if (code === 'SNAPSHOT_RECEIVING') messages.warn(message)
    if (level === 'warn' || level === 'error')
      seen.note({ code, message }, typeof path === 'string' ? path : '')
  }

  /** The session opens after the first synchronisation, so that even an idle ensemble sends a transaction with a digest. */
  async #sample(replica: ShadowReplica): Promise<void> {
    const { options, search, seen, messages, stop } = this.#parts
    if (options.nodesPerSecond === 0) return
    const work = async (zk: Client): Promise<void> => {
      while (await pause(1_000 / options.nodesPerSecond, stop.signal)) {
        this.#sampler.mayHaveGrants = search.hasQuorate
        await this.#sampler.compareNext(zk, replica, stop.signal)
      }
    }
    while (await pause(50, stop.signal)) {
      if (replica.state !== 'following') continue
      try {
        await search.inSession(work)
      } catch (error) {
        if (stop.signal.aborted) return
        const message = `Reads could not be sampled. ${(error as Failure).message}`
        messages.warn(message)
        seen.note({ code: 'READS_UNAVAILABLE', message })
        if ((error as Failure).code !== 'SERVER_UNREACHABLE') return
        await pause(10_000, stop.signal)
      }
    }
  }

  async #reviewTree(replica: ShadowReplica): Promise<void> {
    const { seen, stop } = this.#parts
    while (!this.#review.isComplete && (await pause(10, stop.signal)))
      replica.read((tree) => this.#review.advance(tree, replica.largeNodes))
    const message = 'The run ended before all nodes were checked for their size and ACL schemes.'
    if (!this.#review.isComplete) seen.note({ code: 'NODES_UNCHECKED', message })
  }

  async #showProgress(): Promise<void> {
    const { seen, messages, stop } = this.#parts
    for (
      let delayMs = 2_000;
      await pause(delayMs, stop.signal);
      delayMs = Math.min(2 * delayMs, 60_000)
    ) {
      messages.warn(
        `${progressText(seen.counts)} ${counted(seen.differences.length, 'difference')} so far.`,
      )
      await this.#measureDisk()
    }
  }

  async #measureDisk(): Promise<void> {
    const bytes = await copyBytesOf(this.#parts.options.directory)
    this.#diskBytesMax = Math.max(this.#diskBytesMax, bytes)
  }
}
