/** Frees disk space while a full disk keeps the replicas of a server from running. */
import type { ServerConfig } from '@quorate/config/server-config'
import { isSameFileSystem } from '@quorate/config/storage/paths'
import { replyOf } from '@quorate/log/disk/background'
import { DataDirectory } from '@quorate/replica/directory/data-directory'
import { runTask } from '@quorate/replica/directory/disk-task'
import {
  estimatedLack,
  type Lack,
  makeRoom,
  stoppedDataOf,
} from '@quorate/replica/directory/make-room'
import { roomUnits } from '@quorate/replica/directory/space-plan'
import { reportDelayMsMax } from '@quorate/replica/directory/volume-watch'
import type { LogSink } from '../../logging/server-log.ts'
import { type Machine, spaceIn, type VolumeSpace } from '../../machine.ts'
import type { DataProblem } from '../../monitoring/data-problems.ts'
import { GroupDirectories } from '../group-directories.ts'
import { ServerDirectoryPort } from './directory-port.ts'

export interface StoppedServer {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly log: LogSink
  /** Those that it had when it stopped. */
  readonly problems: readonly DataProblem[]
}

/** The free space that writes need in each directory before they resume. The log needs some to preallocate, too. */
const freeBytesMin = (roomUnits / 2) * 1_048_576
const retryMs = 300_000

export class RoomMaker {
  /** The last measurement, of both volumes together. */
  freeBytes = 0
  readonly #server: StoppedServer
  readonly #failed: { readonly bytes: number; readonly untilMs: number }
  /** After an attempt that has not helped, the next waits for a smaller lack, or until a late report of free space is overdue. */
  #futile = { bytes: 0, untilMs: 0 }

  /** @param failedBytes the free space with which the server has just failed to resume */
  constructor(server: StoppedServer, failedBytes: number = -Infinity) {
    this.#server = server
    this.#failed = { bytes: failedBytes, untilMs: performance.now() + retryMs }
  }

  /** Resolves with whether the server may resume. If the space cannot be determined, it neither resumes nor removes anything. */
  make(): Promise<boolean> {
    return this.#make().catch(() => false)
  }

  async #make(): Promise<boolean> {
    const lacks = await this.#lacks()
    const bytes = sumOf(lacks)
    // A damaged member gives up its snapshots only when it meets a leader.
    const isDamaged = this.#server.problems.some(({ state }) => state === 'damaged')
    if (isDamaged && performance.now() > this.#failed.untilMs) return true
    if (bytes >= this.#futile.bytes && performance.now() < this.#futile.untilMs) return false
    const isFreed = await makeRoomFor(this.#server, lacks).catch(() => false)
    // Another program may be writing meanwhile.
    if (bytes === 0 || (isFreed && sumOf(await this.#lacks()) <= bytes / 2)) return true
    if (!isFreed || !lacks.some(({ isEstimate }) => isEstimate))
      this.#futile = { bytes, untilMs: performance.now() + reportDelayMsMax }
    return false
  }

  async #lacks(): Promise<Lack[]> {
    const { dataDir, dataLogDir, preAllocBytes } = this.#server.config
    const volume = isSameFileSystem(dataDir, dataLogDir) ? 'data' : 'log'
    const data = await spaceIn(this.#server.machine, dataDir)
    const log = volume === 'data' ? data : await spaceIn(this.#server.machine, dataLogDir)
    this.freeBytes = data.freeBytes + (log === data ? 0 : log.freeBytes)
    // Each attempt disconnects the clients, so a little space is tried again only if it has grown, or much later.
    const isUntried =
      this.freeBytes > this.#failed.bytes + 1_048_576 || performance.now() > this.#failed.untilMs
    const bytes = freeBytesMin + Math.min(preAllocBytes, isUntried ? freeBytesMin : Infinity)
    const ofLog = await this.#lackIn(dataLogDir, log, { volume, bytes })
    if (dataDir === dataLogDir || (log === data && ofLog.bytes > 0)) return [ofLog]
    return [ofLog, await this.#lackIn(dataDir, data, { volume: 'data', bytes: freeBytesMin })]
  }

  /** It tries a write too, because a quota does not show. The server keeps serving meanwhile, unlike during a restart that fails. */
  async #lackIn(directory: string, space: VolumeSpace, { volume, bytes }: Lack): Promise<Lack> {
    const { machine } = this.#server
    const { freeBytes, takesFiles } = space
    if (freeBytes < bytes) return { volume, bytes: bytes - freeBytes }
    // Any file frees an inode.
    if (!takesFiles) return { volume, bytes: 1, isEstimate: true }
    const isRefused = !(await machine.canWrite(directory, freeBytesMin))
    return { volume, bytes: isRefused ? bytes : 0 }
  }
}

function sumOf(lacks: readonly Lack[]): number {
  return lacks.reduce((sum, { bytes }) => sum + bytes, 0)
}

/** Frees up to this much in all groups, for a group whose own files could not make room for its leader's data. It never rejects. */
export async function makeRoomForCopy(server: StoppedServer, bytes: number): Promise<void> {
  if (bytes > 0) await makeRoomFor(server, [estimatedLack(bytes)]).catch(() => false)
}

/** Resolves with whether enough has been freed. */
export async function makeRoomFor(server: StoppedServer, lacks: readonly Lack[]): Promise<boolean> {
  const { config, machine, log, problems } = server
  const disk = machine.openDisk({ chooseSyncMode: () => 'threaded', hasBackground: true })
  const groups = new GroupDirectories(disk, config, machine.directoryTree)
  const replicas = [0, ...groups.stored()].map((id) => {
    const port = new ServerDirectoryPort(disk, { ...config, ...(id > 0 && groups.of(id)) }, log)
    // Unsaved data needs room for a snapshot, and the older ones that stay are verified.
    const state = problems.find((it) => it.group === id && it.state !== 'unsaved')?.state
    const known = state === 'damaged' ? state : state && 'disputed'
    return { directory: new DataDirectory(port), data: stoppedDataOf(port, known) }
  })
  return await replyOf((done) => runTask(makeRoom(replicas, lacks), done))
}
