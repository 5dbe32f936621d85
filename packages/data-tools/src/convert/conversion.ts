/**
 * Converts the servers on this machine as far as the known reports allow (ADR 28). The same request resumes after any failure.
 *
 * 1. A report is published only after its server is frozen, so no write is acknowledged by a server after it has reported.
 * 2. Nothing that an abort cannot undo happens before all participants have reported.
 * 3. No local server is released before all are installed, so the chosen ledger does not change while it is copied.
 */
import type { Disk } from '@quorate/log/disk/disk'
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import { type Change, commit } from '../commit/commit.ts'
import { type LedgerFiles, placesOfGroup, verifiedLedger } from '../history/ledger-files.ts'
import type { Decision, LedgerDecision, ServerReport } from './conversion-files.ts'
import {
  byLedger,
  checkReports,
  type ConversionRequest,
  decideLedger,
  holds,
  participantsOf,
  serversText,
} from './conversion-plan.ts'
import { contradiction, ConvertError } from './convert-error.ts'
import { Exchange } from './exchange.ts'
import { decideGroups, replicasOf } from './group-plan.ts'
import { type ConfiguredServer, LocalServer, storedClusterId } from './local-server.ts'

/** What the servers' configuration files must say after the conversion. */
export interface EngineSettings {
  readonly consensus: ConsensusName
  readonly clusterId: string | undefined
}

export interface ConversionPlan {
  /** Best ledger first. Empty if the servers already use the engine. */
  readonly reports: readonly ServerReport[]
  /** The participants that have not reported. */
  readonly missing: readonly number[]
  /** Undefined while reports are missing, or if there is nothing to convert. */
  readonly decision: Decision | undefined
}

export class Conversion {
  readonly servers: readonly LocalServer[]
  readonly plan: ConversionPlan
  readonly #disk: Disk
  readonly #request: ConversionRequest
  readonly #exchange: Exchange | undefined
  /** The reports of the local servers that the conversion has not blocked from starting yet. */
  readonly #newReports = new Map<LocalServer, ServerReport>()
  readonly #sourceByGroup = new Map<number, LedgerFiles>()

  /**
   * Reads and checks everything, and changes nothing.
   * @param disk must perform its operations synchronously
   * @throws ConvertError
   */
  constructor(disk: Disk, configured: readonly ConfiguredServer[], request: ConversionRequest) {
    this.#disk = disk
    this.#request = request
    this.#exchange =
      request.exchange === undefined ? undefined : new Exchange(disk, request.exchange)
    this.servers = configured.map((server) => new LocalServer(disk, server))
    this.plan = this.#makePlan()
  }

  /**
   * The servers must be locked.
   * @param configure updates the configuration files
   * @throws ConvertError, or the error of a disk
   */
  run(configure: (settings: EngineSettings) => void): void {
    const { to: consensus, command } = this.#request
    const { missing, decision } = this.plan
    const servers = [...this.#held, ...this.#newReports.keys()]
    const freezing: readonly Change[] = [
      ...servers.map((one) => ({ block: () => one.freeze(this.#newReports.get(one), command) })),
      { record: () => this.#publish() },
    ]
    if (missing.length > 0) return commit(freezing)
    const clusterId =
      decision === undefined
        ? this.servers.map((server) => server.clusterId).find(Boolean)
        : storedClusterId(consensus, decision)
    const converting = servers.map((server) => ({
      record: () => server.accept(decision!),
      install: () => server.install((group, chosen) => this.#chosenLedger(group, chosen)),
      release: () => server.release(),
    }))
    commit([...freezing, ...converting, { configure: () => configure({ consensus, clusterId }) }])
    for (const server of this.servers) server.removeRecord()
  }

  #publish(): void {
    for (const report of this.plan.reports) {
      const server = this.#held.find(({ id }) => id === report.serverId)
      if (server?.record?.phase === 'frozen') this.#exchange?.publish(report, server.configured)
    }
  }

  get #held(): readonly LocalServer[] {
    return this.servers.filter(({ record }) => record !== undefined)
  }

  #makePlan(): ConversionPlan {
    const records = this.#held.map(({ record }) => record!)
    for (const server of this.#held) this.#checkSameRequest(server)
    const published = this.#exchange?.reports() ?? []
    const decided = records.find(({ decision }) => decision !== null)?.decision ?? undefined
    for (const server of this.#unconverted(published, decided !== undefined))
      this.#newReports.set(server, server.survey(this.#request))
    const local = [...records.map(({ report }) => report), ...this.#newReports.values()]
    if (local.length === 0) return { reports: [], missing: [], decision: undefined }
    this.#checkNotStale(local, published)
    const remote = published.filter((one) => local.every(({ token }) => token !== one.token))
    const reports = [...local, ...remote].toSorted(
      (a, b) => byLedger(a, b) || a.serverId - b.serverId,
    )
    const missing = checkReports(reports)
    const present = decided ? this.servers : [...this.#held, ...this.#newReports.keys()]
    if (this.#exchange === undefined) this.#checkAllListed(reports[0]!, present)
    if (decided !== undefined) return { reports, missing: [], decision: decided }
    return { reports, missing, decision: missing.length === 0 ? decide(reports) : undefined }
  }

  /** The local servers whose conversion has not begun. */
  #unconverted(published: readonly ServerReport[], isDecided: boolean): readonly LocalServer[] {
    const { to } = this.#request
    const free = this.servers.filter(({ record }) => record === undefined)
    const finished = free.filter(({ engine }) => engine === to)
    const others = free.filter(({ engine }) => engine !== undefined && engine !== to)
    const [other] = others
    if (other !== undefined && (isDecided || finished.length > 0))
      throw contradiction(
        `Server ${other.id} has data of the ${other.engine} engine, but other servers have been converted to ${to} without it. Only the engine that a majority of the voters use has all acknowledged writes. On each of the other servers, set quorate.consensus to that engine and move version-2 out of dataDir and dataLogDir, so that it rejoins as an empty member.`,
      )
    if (isDecided || finished.length > 0) return []
    if (this.#exchange === undefined)
      return other === undefined && this.#held.length === 0 ? [] : free
    // An empty server looks the same before and after a conversion. Only a complete set of reports shows that it was converted.
    const isEmpty = published.every(({ lastZxid }) => lastZxid === 0)
    const isComplete =
      published.length > 0 && participantsOf(published[0]!).length === published.length
    return other === undefined && isEmpty && isComplete ? [] : free
  }

  #checkSameRequest({ id, record }: LocalServer): void {
    const { report, command, phase } = record!
    const { to, without } = this.#request
    if (report.to === to && report.without.join() === without.join()) return
    const abort = phase === 'frozen' ? ' (or cancel it with --abort)' : ''
    throw contradiction(
      `Server ${id} is in the middle of a different conversion. Finish that one first${abort}: ${command}`,
    )
  }

  /** Reports from an earlier attempt describe servers that may have accepted writes since. */
  #checkNotStale(local: readonly ServerReport[], published: readonly ServerReport[]): void {
    const stale = published.find((one) =>
      local.some(({ serverId, token }) => serverId === one.serverId && token !== one.token),
    )
    if (stale === undefined) return
    throw new ConvertError(
      'CONVERT_EXCHANGE_UNUSABLE',
      `${this.#exchange!.path} has a report of server ${stale.serverId} from another conversion. Use a new, empty exchange directory for each conversion.`,
    )
  }

  #checkAllListed(report: ServerReport, present: readonly LocalServer[]): void {
    const absent = participantsOf(report).filter((id) => present.every((one) => one.id !== id))
    if (absent.length === 0) return
    throw new ConvertError(
      'CONVERT_MEMBERS_MISSING',
      `The conversion also needs ${serversText(absent, this.servers[0]?.configured.committed)}. List the zoo.cfg or the data directory of every member, or use --exchange DIR if the members are on different machines. A member that is lost can be left out with --without ID.`,
    )
  }

  #chosenLedger(group: number, chosen: LedgerDecision): LedgerFiles {
    const known = this.#sourceByGroup.get(group)
    if (known !== undefined) return known
    const { lastZxid, sourceId } = chosen
    const { reports } = this.plan
    const exchange = this.#exchange
    const holders =
      group === 0
        ? reports.filter((report) => report.lastZxid === lastZxid)
        : replicasOf(reports, group).filter((replica) => holds(replica, chosen))
    const local = this.#held.filter(({ id }) => holders.some(({ serverId }) => serverId === id))
    const published = holders.flatMap(({ serverId }) => exchange?.ledgerOf(serverId) ?? [])
    const problems: string[] = []
    for (const places of [...local.map(({ configured }) => configured), ...published]) {
      const files = verifiedLedger(this.#disk, placesOfGroup(places, group), lastZxid)
      if (typeof files === 'string') problems.push(files)
      // The empty history of a group is a snapshot, and a directory without one is not a copy of it.
      else if (group === 0 || files.snapshots.length > 0) {
        this.#sourceByGroup.set(group, files)
        return files
      }
    }
    const reason = problems.length === 0 ? '' : ` (${problems.join('; ')})`
    throw new ConvertError(
      exchange === undefined ? 'CONVERT_SERVER_UNUSABLE' : 'CONVERT_EXCHANGE_UNUSABLE',
      `No complete copy of the history of server ${sourceId}${group === 0 ? '' : ` in group ${group}`} was found${reason}. ${exchange === undefined ? 'Restore its files' : `Copy all of ${exchange.path} to this machine again`}, and run the same command again.`,
    )
  }
}

/** @param reports of all participants, accepted by `checkReports` */
function decide(reports: readonly ServerReport[]): Decision {
  const root = decideLedger(reports)
  const source = reports.find(({ serverId }) => serverId === root.sourceId)!
  return { ...root, partitions: decideGroups(reports, source) }
}

/**
 * Returns frozen servers to their old engine. The servers must be locked.
 * @returns the ids of the servers that were frozen
 * @throws ConvertError CONVERT_CONTRADICTION if it is too late, or the error of a disk
 */
export function abortConversion(
  disk: Disk,
  configured: readonly ConfiguredServer[],
): readonly number[] {
  const servers = configured.map((server) => new LocalServer(disk, server))
  const held = servers.filter(({ record }) => record !== undefined)
  const decided = held.find(({ record }) => record!.phase !== 'frozen')
  if (decided !== undefined)
    throw contradiction(
      `The conversion of server ${decided.id} can no longer be aborted. Finish it, and then convert back if necessary: ${decided.record!.command}`,
    )
  for (const server of held) server.thaw()
  for (const server of servers) server.removeRecord()
  return held.map(({ id }) => id)
}
