/** Frees disk space while a full disk keeps the replicas of a server from running. */
import type { ServerConfig } from '@quorate/config'
import type { LogCode } from '@quorate/consensus'
import {
  DataDirectory,
  type Lack,
  makeRoom,
  runTask,
  stoppedDataOf,
} from '@quorate/replica/internal'
import { replyOf } from '../../disk/background-files.ts'
import type { LogSink } from '../../logging/server-log.ts'
import type { Machine } from '../../machine.ts'
import type { DataProblem } from '../../monitoring/data-problems.ts'
import { GroupDirectories } from '../group-directories.ts'
import { ServerDirectoryPort } from './directory-port.ts'

export interface StoppedServer {
  readonly config: ServerConfig
  readonly machine: Machine
  readonly log: LogSink<LogCode>
  /** Those that it had when it stopped. */
  readonly problems: readonly DataProblem[]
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
