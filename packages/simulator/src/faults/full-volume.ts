/** Another program fills a server's volume. */
import { treeBytesOf } from '@quorate/replica/directory/space-tally'
import {
  basesOf,
  ledgerFrom,
  logsAfter,
  only,
  purgesEarly,
  resumeBytes,
  sizeOf,
} from '../directory/file-view.ts'
import { damageKinds } from '../disk/file-damage.ts'
import type { Prng } from '../prng.ts'
import type { Machine } from '../server/machine.ts'
import { usPerMs } from '../world.ts'
import type { Fault, FaultTargets } from './fault.ts'

/** The share of runs in which neighbours come and go all the time. */
const crowdedChance = 0.65
/** The share in which servers have other troubles too. Those prevent many removals. */
const troubledChance = 0.5
const stepMs = 100
const troubles = ['dispute', 'finding', 'finding', 'corruption', 'corruption'] as const

export const fullVolume: Fault = {
  name: 'disk.full',
  weight: 3,
  durationMostMs: 4_000,
  begin({ servers }, random) {
    const { disk, directory } = random.pick(servers)
    const freeBytes = random.below(4_096)
    if (disk.freeBytes < Infinity) return undefined
    disk.freeBytes = freeBytes
    // The volume stays full. Otherwise a member would rarely serve without its disk.
    directory.onRoomMade = () => (disk.freeBytes = Math.min(disk.freeBytes, freeBytes))
    return () => {
      directory.onRoomMade = undefined
      disk.freeBytes = Infinity
    }
  },
  accompany(targets) {
    const { world, servers, ensemble } = targets
    const draw = world.isCrowded === true ? 0 : world.random.fork('crowded volumes').next()
    if (draw >= crowdedChance) return
    const random = world.random.fork(`neighbour ${world.scheduler.nowUs}`)
    for (const { directory } of draw < troubledChance ? servers : [])
      directory.trouble = random.chance(0.6) ? random.pick(troubles) : undefined
    const [fullest] = servers.toSorted((a, b) => snapshotCountOf(b) - snapshotCountOf(a))
    const server = random.chance(0.4) ? fullest! : random.pick(servers)
    // Most neighbours spare the leader, so that the ensemble gets to serve.
    const chance = server === (ensemble?.leader ?? server) ? 0.1 : 0.7
    if (server.disk.freeBytes < Infinity || !random.chance(chance)) return
    if (world.isCrowded === true && random.chance(0.6)) squeeze(server, targets, random)
    else
      moveIn(
        server,
        targets,
        random,
        draw < troubledChance ? ['brief', 'greedy', 'lasting'] : ['creeping', 'greedy'],
      )
  },
}

/**
 * A `brief` neighbour takes space once. A `greedy` one also takes what the server frees, and a `creeping` one leaves less and less.
 * A `lasting` one leaves just what a member needs, and stays until that member serves from its disk, even after the faults. The writes
 * of some also delay the disk.
 */
function moveIn(
  server: Machine,
  { world, ensemble, servers }: FaultTargets,
  random: Prng,
  habits: readonly string[],
): void {
  const { disk, host } = server
  const member = ensemble?.servers.find((it) => it === server)
  const habit = random.pick(habits)
  let leftBytes = random.below(random.pick([0.05, 0.1, 1, 2]) * resumeBytes)
  if (habit === 'creeping') leftBytes += copyBytesOf(server.directory)
  const endUs = host.nowUs + random.between(300, 2_500) * usPerMs
  const stallUsMax = random.pick([0, stepMs * usPerMs])
  let durationMs = 0
  const step = (): void => {
    const { leader, members } = ensemble ?? {}
    const { isCalm } = server
    const isAbsent = habit === 'lasting' && member?.servesFromDisk === false && !member.isOff
    const stays = isAbsent && (members?.includes(member) ?? !isCalm)
    if (!stays && (isCalm || host.nowUs > endUs)) {
      host.note('has its volume to itself')
      disk.freeBytes = Infinity
      return
    }
    // The time to load does not depend on free space, and can be seconds with a slow store.
    if (isCalm && (server.isDown || server.isServing)) durationMs += stepMs
    if (isCalm) world.observe({ type: 'memberAbsent', server: host.name, durationMs })
    else if (habit !== 'brief') disk.freeBytes = Math.min(disk.freeBytes, leftBytes)
    if (habit === 'creeping') leftBytes = Math.floor(0.95 * leftBytes)
    if (!isCalm) disk.stall(random.below(stallUsMax))
    if (habit === 'lasting') {
      const neededBytes =
        copyBytesOf((leader ?? server).directory) +
        groupBytesOf(servers) +
        rebuiltBytesOf(server) +
        resumeBytes
      disk.freeBytes = Math.max(disk.freeBytes, neededBytes - surplusBytesOf(server))
    }
    world.scheduler.after(stepMs * usPerMs, 'neighbour', 'writes', step)
  }
  host.note('gets a % neighbour, which leaves % bytes', habit, leftBytes)
  disk.freeBytes = leftBytes
  if (member !== undefined && random.chance(0.5) && ensemble!.mayLoseDisk(member))
    member.damage(random.pick(damageKinds))
  step()
}

/**
 * This neighbour keeps the free space near the thresholds of the rule of removal. It first leaves room for a snapshot and a little more,
 * so that the server runs on few files. Then it takes the rest, often from a damaged member. Whenever the stopped server looks for room,
 * it finds somewhat less than it needs.
 */
function squeeze(server: Machine, { world, ensemble }: FaultTargets, random: Prng): void {
  const { disk, host, directory } = server
  const member = ensemble?.servers.find((it) => it === server)
  const fullUs = host.nowUs + random.pick([0, 600, 1_200]) * usPerMs
  const endUs = fullUs + random.between(400, 1_000) * usPerMs
  let damages = random.chance(0.7)
  const fill = (): void => void (disk.freeBytes = random.below(copyBytesOf(directory) + 1))
  directory.onRoomMade = () => host.nowUs >= fullUs && fill()
  directory.onRoomSought = () =>
    (disk.freeBytes = resumeBytes - 1 - random.below(resumeBytes / random.pick([4, 16, 64])))
  const step = (): void => {
    if (server.isCalm || host.nowUs > endUs) {
      host.note('has its volume to itself')
      directory.onRoomMade = directory.onRoomSought = undefined
      disk.freeBytes = Infinity
      return
    }
    // A shortage begins at about a third of the server's other files, and is critical below a quarter.
    const otherBytes = Math.max(disk.usedBytes() - copyBytesOf(directory), 0)
    const extraBytes = Math.floor((random.between(12, 33) / 100) * otherBytes)
    if (host.nowUs < fullUs) disk.freeBytes = copyBytesOf(directory) + extraBytes
    else if (damages && member !== undefined && ensemble!.mayLoseDisk(member)) {
      damages = false
      // It needs room to stop cleanly.
      disk.freeBytes = disk.usedBytes() + resumeBytes
      member.damage(random.pick(damageKinds))
    } else fill()
    world.scheduler.after((stepMs / 4) * usPerMs, 'neighbour', 'writes', step)
  }
  host.note('gets a squeezing neighbour')
  step()
}

function snapshotCountOf({ directory }: Machine): number {
  return only(directory.port.files, 'snapshot').length
}

/** A copy of each data group, on the server that has the most. */
function groupBytesOf(servers: readonly Machine[]): number {
  const sums = servers.map(({ directory }) =>
    directory.all.slice(1).reduce((sum, group) => sum + copyBytesOf(group), 0),
  )
  return Math.max(...sums)
}

function copyBytesOf({ replica, port }: Machine['directory']): number {
  const savedBytes = only(port.files, 'snapshot').at(-1)?.bytes() ?? 0
  return Math.max(savedBytes, replica === undefined ? 0 : treeBytesOf(replica))
}

/** A server that has removed its journal records the changes in the log after its last snapshot again, at its next start. */
function rebuiltBytesOf({ directory: { port, replica } }: Machine): number {
  const { files } = port
  if (replica?.changeJournal === undefined || only(files, 'journal').length > 0) return 0
  const baseZxid = basesOf(files, port.isStored).at(-1)?.zxid ?? 0
  return sizeOf(logsAfter(only(files, 'log'), baseZxid))
}

/** What a stopped server can give up. It keeps two snapshots, or one while a leader repairs it. */
function surplusBytesOf({ directory: { port, retention, replica } }: Machine): number {
  const { files } = port
  const bases = basesOf(files, port.isStored)
  const base = bases.at(replica?.damage === undefined ? -2 : -1)
  // The log that was being written at that snapshot stays too.
  const kept = ledgerFrom(files, (base?.zxid ?? 0) - 1)
  const old = only(files, 'snapshot', 'log', 'damaged.snapshot', 'damaged.log')
  const derived = only(files, 'undo-1/snapshot', 'undo-1/log', 'snapshot.tmp')
  // The next start records the changes in the log after the last snapshot again.
  const isRebuilt = (replica?.changeJournal?.begin.zxid ?? 0) >= (bases.at(-1)?.zxid ?? 0)
  const journalBytes = isRebuilt ? 0 : sizeOf(only(files, 'journal'))
  return sizeOf(derived) + journalBytes + (purgesEarly(retention) ? sizeOf(old) - sizeOf(kept) : 0)
}
