/** Rounds of writes, a kill -9 in a chosen phase, a restart, and a check that every acknowledged write is there exactly once. */
import assert from 'node:assert/strict'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { RawSession } from '../../harness/raw-session.ts'
import { WriteLoad } from '../../harness/write-load.ts'
import { Random } from '../differential/random.ts'
import { Ballast, storedMode } from './ballast.ts'
import { PhaseKiller, type PhaseKills } from './phase-killer.ts'
import type { Phase } from './store-files.ts'

export interface KillRoundsResult {
  readonly kills: ReadonlyMap<Phase, PhaseKills>
  readonly acknowledgedCount: number
}

/** The first five rounds cover all phases. Migrations alternate, and leave the server on RocksDB. */
const schedule: readonly Phase[] = [
  ['flush', 'checkpoint', 'to-memory', 'to-rocksdb', 'install'],
  ['flush', 'checkpoint', 'flush', 'checkpoint', 'to-memory', 'to-rocksdb'],
  ['flush', 'checkpoint', 'flush', 'checkpoint', 'to-memory', 'to-rocksdb'],
  ['flush', 'checkpoint', 'install'],
].flat() as Phase[]

/** After so many rounds the servers start from an empty directory, so that later rounds are no slower. */
const roundsPerDirectory = 18
const attemptsMax = 12
const configuration = [
  ...storedMode,
  'tickTime=500',
  'initLimit=60',
  'syncLimit=30',
  'snapCount=400',
  'preAllocSize=256',
]
/** A kill is not damage, so recovery never needs a checkpoint. */
const forbiddenLog =
  /DIGEST_MISMATCH|STORE_SKIPPED|STORE_LOST|DATA_DAMAGED|FILE_DAMAGED|DAMAGE_RESTART/

export async function runKillRounds(roundCount: number, seed: number): Promise<KillRoundsResult> {
  const random = new Random(seed)
  const killer = new PhaseKiller(random)
  const all = Array.from({ length: roundCount }, (_, i) => schedule[i % schedule.length]!)
  const runLane = async (rounds: Phase[], size: number): Promise<number> => {
    let count = 0
    while (rounds.length > 0)
      count += await runOnNewServers(rounds.splice(0, roundsPerDirectory), { size, killer, random })
    return count
  }
  const standalone = all.filter((phase) => phase !== 'install')
  const installs = all.filter((phase) => phase === 'install')
  // Two standalone servers share their rounds, because each spends much of its time waiting for the disk.
  const lanes = [runLane(standalone, 1), runLane(standalone, 1), runLane(installs, 3)]
  await Promise.allSettled(lanes)
  const counts = await Promise.all(lanes)
  return { kills: killer.kills, acknowledgedCount: counts.reduce((sum, count) => sum + count) }
}

/** @returns the number of acknowledged writes */
async function runOnNewServers(
  rounds: readonly Phase[],
  { size, killer, random }: { size: number; killer: PhaseKiller; random: Random },
): Promise<number> {
  await using ensemble = await Ensemble.create({
    voters: Array.from({ length: size }, () => 'quorate'),
    configuration: [...configuration, ...(size > 1 ? ['forceSnapshotSync=true'] : [])],
  })
  const run = new KillRun(ensemble, killer, random)
  await run.prepare()
  for (const phase of rounds) await run.round(phase)
  return await run.finish()
}

class KillRun {
  readonly #ensemble: Ensemble
  readonly #killer: PhaseKiller
  readonly #random: Random
  readonly #ballast = new Ballast('/ballast', 3_000)
  readonly #loads = ['/w0', '/w1', '/w2'].map((path) => new WriteLoad(path))
  /** The standalone server, or two of the three members. */
  #active: readonly EnsembleMember[]

  constructor(ensemble: Ensemble, killer: PhaseKiller, random: Random) {
    this.#ensemble = ensemble
    this.#killer = killer
    this.#random = random
    this.#active = ensemble.members.slice(0, 2)
  }

  async prepare(): Promise<void> {
    await this.#restart()
    await this.#ballast.write(this.#port)
  }

  async round(phase: Phase): Promise<void> {
    if (phase === 'flush' || phase === 'checkpoint') {
      await this.#writeUntil(() => this.#killer.killDuring(this.#active[0]!, phase))
      return this.#restartAndVerify()
    }
    for (let attempt = 0; attempt < attemptsMax; attempt++) {
      await this.#writeUntil(() => this.#killAll())
      if (await (phase === 'install' ? this.#install() : this.#migrate(phase))) return
    }
    assert.fail(`${attemptsMax} kills in a row missed the phase ${phase}`)
  }

  async finish(): Promise<number> {
    for (const { port } of this.#active) await this.#ballast.verify(port)
    return this.#loads.reduce((sum, load) => sum + load.acknowledgedCount, 0)
  }

  get #port(): number {
    return this.#active[0]!.port
  }

  /** After a miss the server returns to its previous mode, so that the round can be repeated. */
  async #migrate(phase: 'to-memory' | 'to-rocksdb'): Promise<boolean> {
    const server = this.#active[0]!
    const [from, to] = phase === 'to-memory' ? ['rocksdb', 'memory'] : ['memory', 'rocksdb']
    server.configure('quorate.storage', to)
    await server.start()
    const { isHit } = await this.#killer.killStarting([server], phase)
    if (!isHit) server.configure('quorate.storage', from)
    await this.#restartAndVerify()
    return isHit
  }

  /**
   * Only two members have the latest writes. They restart, and both are killed while one installs the other's snapshot. That one then
   * forms a quorum with the stale third member, so every acknowledged write must come from its directory.
   */
  async #install(): Promise<boolean> {
    await Promise.all(this.#active.map((member) => member.start()))
    const { victim, isHit } = await this.#killer.killStarting(this.#active, 'install')
    const stale = this.#ensemble.members.find((member) => !this.#active.includes(member))!
    this.#active = [victim, stale]
    await this.#restartAndVerify()
    return isHit
  }

  async #writeUntil(kill: () => Promise<void>): Promise<void> {
    const writeCount = 1 + this.#random.below(70)
    for (const load of this.#loads) load.start(await RawSession.open(this.#port))
    await Promise.all(this.#loads.map((load) => load.awaitProgress(writeCount)))
    await kill()
    await Promise.all(this.#loads.map((load) => load.stop()))
  }

  async #killAll(): Promise<void> {
    await Promise.all(this.#active.map((member) => member.kill()))
  }

  async #restart(): Promise<void> {
    for (const member of this.#active) assert.doesNotMatch(member.log(), forbiddenLog)
    await Promise.all(this.#active.map((member) => member.start()))
    await this.#ensemble.awaitServing()
  }

  async #restartAndVerify(): Promise<void> {
    await this.#restart()
    for (const { port } of this.#active) {
      await using reader = await RawSession.open(port)
      for (const load of this.#loads) await load.verify(reader)
    }
  }
}
