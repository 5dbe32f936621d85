/**
 * The drill in which a quorum loses its data and starts without the servers that still have it. No server may give up what it has
 * committed. The ensemble either heals with all data, or shows the conflict until the operator discards one of the two histories.
 */
import {
  formatHardState,
  hardStateFileName,
  memberHardState,
  newClusterId,
  parseHardState,
} from '@quorate/consensus/engine/hard-state'
import { discardMarkerName, discardMarkerText } from '@quorate/log/damage/discard-marker'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import { KeptCommits, linkPath } from '../checkers/consensus/kept-commits.ts'
import { ServerFailures } from '../checkers/consensus/server-failures.ts'
import { stateDirectory } from '../disk/file-damage.ts'
import type { EnsembleServer } from '../server/ensemble-server.ts'
import { committedPath } from '../server/simulated-memberships.ts'
import { linksOf, namesOf, type Stage } from './stage.ts'

type Servers = readonly EnsembleServer[]
/** How the quorum comes to lack the data. `grown`: one server has run standalone, and all others are new. */
type Way = 'emptied' | 'rolled back' | 'grown'

/** After this time, a power failure cannot make a server forget that a transaction was committed. */
const markedMs = 6_000

/** The links of one history. */
class Chain {
  readonly paths: string[]
  readonly #lastByParent: Map<string, number>

  /** @param base the chain that this one continues */
  constructor(base?: Chain) {
    this.paths = [...(base?.paths ?? [])]
    this.#lastByParent = new Map(base === undefined ? [] : base.#lastByParent)
  }

  add(parent: string, number: number): string {
    this.paths.push(linkPath(parent, number, this.#lastByParent.get(parent) ?? 0))
    this.#lastByParent.set(parent, number)
    return this.paths.at(-1)!
  }
}

export function lostMajority(stage: Stage): Promise<void> {
  return new LostMajority(stage).run()
}

class LostMajority {
  readonly #stage: Stage
  readonly #way: Way
  /** At least a quorum of the voters. */
  readonly #lost: Servers
  readonly #intact: Servers
  readonly #kept = new Chain()
  #rival = new Chain()
  #linkCount = 0

  constructor(stage: Stage) {
    const { bed, random, servers } = stage
    const voters = random.shuffled([stage.leader, ...stage.followers])
    const ways: Way[] = ['emptied']
    if (bed.paths.length === 1) ways.push('grown')
    // The simulated store cannot be copied.
    if (bed.world.storage === 'memory') ways.push('rolled back')
    this.#stage = stage
    this.#way = random.pick(ways)
    this.#lost =
      this.#way === 'grown'
        ? servers.filter((it) => it !== voters[0])
        : voters.slice(0, Math.floor(voters.length / 2) + 1)
    this.#intact = servers.filter((it) => !this.#lost.includes(it))
  }

  async run(): Promise<void> {
    const { bed, random } = this.#stage
    bed.replaceCheckers(() => [new KeptCommits(), new ServerFailures()])
    const isPlain = bed.paths.length === 1
    const way = this.#way
    bed.world.reported(`DRILL majority ${way}`)
    const loss = way === 'grown' ? this.#growStandalone() : this.#loseData(way === 'rolled back')
    const bringBack = await loss
    bed.scheduler.note('drill', 'starts % % without the others', namesOf(this.#lost), way)
    for (const server of this.#lost) server.switchOn()
    await this.#awaitService(this.#lost)
    const hasWrites = random.chance(0.7)
    if (hasWrites) await this.#live(this.#lost, this.#rival)
    bringBack()
    // A Raft leader and a partitioned one write without a client.
    const heals = !hasWrites && way !== 'rolled back' && isPlain && bed.root.consensus === 'zab'
    if (heals) return this.#expectEverywhere(this.#kept)
    await this.#awaitOutcome(hasWrites)
  }

  /** @returns a function that lets the intact servers reach the others again */
  async #loseData(rollsBack: boolean): Promise<() => void> {
    const { bed, random, servers } = this.#stage
    let restore = (): void => {
      for (const server of this.#lost) server.loseDisk()
    }
    if (rollsBack) {
      await this.#live(servers, this.#kept)
      this.#rival = new Chain(this.#kept)
      const copies = this.#lost.flatMap((it) => bed.replicasOn(it).map((each) => each.copyDisk()))
      restore = () => {
        for (const putBack of copies) putBack()
      }
    }
    await this.#live(servers, this.#kept)
    for (const server of this.#lost) server.switchOff(true)
    restore()
    if (random.chance(0.3)) return bed.network.cut(linksOf(bed, this.#intact), 'refuse')
    for (const server of this.#intact) server.switchOff(random.chance(0.5))
    return () => this.#startIntact()
  }

  async #growStandalone(): Promise<() => void> {
    const { bed, random, servers } = this.#stage
    const alone = this.#intact[0]!
    for (const server of servers) server.switchOff(true)
    for (const server of servers) server.loseDisk()
    alone.runsStandalone = true
    alone.switchOn()
    await this.#live([alone], this.#kept)
    alone.switchOff(random.chance(0.5))
    alone.runsStandalone = false
    const { consensus: engine } = bed.root
    // This is what `quorate convert` does.
    if (engine !== 'zab') {
      const clusterId = newClusterId(() => random.next())
      store(
        alone,
        hardStateFileName,
        formatHardState(memberHardState({ engine, clusterId, epoch: 1 })),
      )
    }
    return () => this.#startIntact()
  }

  #startIntact(): void {
    for (const server of this.#intact) server.switchOn()
  }

  /** Writes links through these servers, with a few restarts in between, so that the two histories differ in their epochs. */
  async #live(servers: Servers, chain: Chain): Promise<void> {
    const { bed, clients, random } = this.#stage
    for (let restartCount = random.pick([0, 0, 1, 3]); ; restartCount--) {
      const client = clients.connect(random.pick(servers))
      await bed.createPaths(client, servers)
      for (let count = random.pick([1, 3, 12]); count > 0; count--)
        for (const parent of bed.paths) await client.ensure([chain.add(parent, ++this.#linkCount)])
      client.process.kill(false)
      await bed.sleep(markedMs)
      if (restartCount === 0) return
      for (const server of servers) server.end(random.chance(0.5))
      await this.#awaitService(servers)
    }
  }

  /** Each server that does not serve must report the conflict, and the operator must be able to keep either history. */
  async #awaitOutcome(hasWrites: boolean): Promise<void> {
    const { bed, random, servers } = this.#stage
    await bed.sleep(10_000)
    if (random.chance(0.3)) random.pick(servers).end(random.chance(0.5))
    await bed.sleep(10_000)
    await bed.until(() => {
      const silent = servers.find((it) => !this.#serves(it) && !this.#hasConflict(it))
      return silent && `${silent.host.name} neither serves nor reports a conflict`
    })
    if (!servers.some((it) => this.#hasConflict(it))) return this.#expectEverywhere(this.#kept)
    if (hasWrites) await this.#live(this.#lost, this.#rival)
    const keepsRival = random.chance(0.5)
    const losers = keepsRival ? this.#intact : this.#lost
    bed.scheduler.note('drill', 'discards the history of %', namesOf(losers))
    for (const server of losers) server.switchOff(false)
    for (const server of losers) discard(server)
    for (const server of losers) server.switchOn()
    await this.#expectEverywhere(keepsRival ? this.#rival : this.#kept)
  }

  async #expectEverywhere({ paths }: Chain): Promise<void> {
    const { bed, clients, servers } = this.#stage
    await this.#awaitService(servers)
    for (const server of servers) {
      const client = clients.connect(server)
      await client.ensure(['/written'])
      for (const path of paths) {
        const { err } = await client.insist({ type: 'getData', path, watch: false })
        if (err !== 0) bed.violate('kept-commits', `${server.host.name} answers ${err} for ${path}`)
      }
      client.process.kill(false)
    }
  }

  #awaitService(servers: Servers): Promise<void> {
    return this.#stage.bed.until(() => {
      const waiting = servers.find(({ role }) => role === undefined)
      return waiting && `${waiting.host.name} does not serve`
    })
  }

  #serves(server: EnsembleServer): boolean {
    const replicas = this.#stage.bed.replicasOn(server)
    return !server.isDown && replicas.every(({ role }) => role !== undefined)
  }

  #hasConflict(server: EnsembleServer): boolean {
    const replicas = this.#stage.bed.replicasOn(server)
    return replicas.some(({ replica }) => replica?.engineStatus()?.conflict !== undefined)
  }
}

/** Leaves what `quorate accept-loss --discard` does: the configuration and the promised epoch. */
function discard(server: EnsembleServer): void {
  const { disk } = server
  const configuration = disk.contents(committedPath)!
  const acceptedEpoch = disk.contents(`${stateDirectory}/acceptedEpoch`)
  const hardState = disk.contents(`${stateDirectory}/${hardStateFileName}`)
  server.loseDisk()
  disk.install(committedPath, configuration)
  store(server, discardMarkerName, discardMarkerText)
  if (hardState !== undefined) {
    const state = { ...parseHardState(utf8Decode(hardState)), clusterId: '', acceptedEpoch: 0 }
    store(server, hardStateFileName, formatHardState({ ...state, standing: 'founding' }))
  } else if (acceptedEpoch !== undefined) {
    store(server, 'acceptedEpoch', utf8Decode(acceptedEpoch))
    store(server, 'currentEpoch', '0')
  }
}

function store({ disk }: EnsembleServer, name: string, text: string): void {
  disk.install(`${stateDirectory}/${name}`, utf8Encode(text))
}
