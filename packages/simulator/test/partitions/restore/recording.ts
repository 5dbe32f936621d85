/** The backups, logs and commits of a simulated partitioned ensemble, and restores from them that are compared with its model. */
import assert from 'node:assert/strict'
import { BackupState } from '@quorate/log/backup/backup-state'
import { runSettling, ScratchTree } from '@quorate/log/backup/scratch-tree'
import { MemoryDisk } from '@quorate/log/disk/memory-disk'
import { rethrow } from '@quorate/log/disk/steps'
import { SnapshotWriter } from '@quorate/log/snapshot/snapshot-writer'
import { openConsistentImage } from '@quorate/partition/backup/consistent-cut'
import { type PartitionedReplay, PointInTime } from '@quorate/partition/restore/point-in-time'
import { MemoryStoreDirectory } from '@quorate/tree/stored/ports/memory-store-directory'
import { type NodeView, viewTree } from '../../../src/history/tree-view.ts'
import type { PartitionBed } from '../../../src/partitions/bed/partition-bed.ts'
import type { Commit } from '../../../src/partitions/model/combined-chronicle.ts'
import { unitOf } from '../../../src/partitions/model/units.ts'

/** Lists subdirectories too. */
export class ArchiveDisk extends MemoryDisk {
  override list(directory: string): readonly string[] {
    const names = this.pathsBelow(directory).map((path) => path.slice(directory.length + 1))
    return [...new Set(names.map((name) => name.split('/')[0]))]
  }
}

export interface Request {
  /** A backup. Default: the snapshots in `directories`. */
  readonly backup?: string
  /** Default: all servers. */
  readonly directories?: readonly string[]
  readonly toTimeMs?: number
  readonly completeZxids?: Readonly<Record<number, number>>
  readonly isStored?: boolean
}

export interface Restored extends PartitionedReplay {
  readonly nodes: ReadonlyMap<string, NodeView>
}

export class Recording {
  /** It has `/backups/N`, and a copy of each server's directory in `/logs/ID`. */
  readonly disk: ArchiveDisk = new ArchiveDisk()
  readonly commits: Commit[] = []
  /** Each with the latest timestamp that had been committed when it was complete. */
  readonly backups: { readonly path: string; readonly timeMs: number }[] = []
  readonly bed: PartitionBed

  constructor(bed: PartitionBed) {
    const { chronicle } = bed
    const apply = chronicle.apply.bind(chronicle)
    chronicle.apply = (commit) => (this.commits.push(commit), apply(commit))
    this.bed = bed
  }

  async backUp(): Promise<void> {
    const image = await openConsistentImage(this.bed.servers.find(({ node }) => node)!.node!)
    const timeMs = Math.max(...this.commits.map(({ header }) => header.time))
    const options = { fileName: String(this.backups.length), cut: image.cutSection }
    const writer = new SnapshotWriter(this.disk, '/backups', image, options)
    for (let isFinished = false; !isFinished;) {
      await image.fill()
      isFinished = await new Promise((resolve) =>
        writer.step((error, isLast) => (rethrow(error), resolve(isLast))),
      )
    }
    this.backups.push({ path: writer.path, timeMs })
  }

  /** Adds the running replicas' files. Those that have been deleted since an earlier call stay. */
  copyLogs(): void {
    for (const { serverId, replicas } of this.bed.servers)
      for (const [group, { disk }] of replicas)
        for (const name of disk.list('/data/version-2')) {
          const path = `/logs/${serverId}${group === 0 ? '' : `/groups/${group}`}/version-2/${name}`
          this.disk.install(path, disk.contents(`/data/version-2/${name}`)!.slice())
        }
  }

  /** The timestamps of the matching commits, as far as the root group's log reaches. */
  times(afterMs: number, matches: (commit: Commit) => boolean = () => true): number[] {
    const endMs = this.commits.findLast(({ group }) => group === 0)!.header.time
    const times = this.commits.filter(matches).map(({ header }) => header.time)
    return [...new Set(times)].filter((timeMs) => timeMs >= afterMs && timeMs < endMs)
  }

  async restore(request: Request): Promise<Restored> {
    const { disk } = this
    const { directories = ['/logs'], toTimeMs, completeZxids } = request
    const limits = { toTimeMs, completeZxids }
    const point = new PointInTime({ disk, directories, ...limits, formatTime: String })
    const scratch = request.isStored
      ? new ScratchTree(new MemoryStoreDirectory().create(), 1_024)
      : undefined
    const source = { disk, path: request.backup ?? point.newestSnapshot() }
    const load = BackupState.load({ ...source, read: point.read }, scratch)
    const state = await runSettling(load, scratch)
    const replay = await runSettling(point.replay(state), scratch)
    assert.equal(state.tree.control.exists, false)
    return { ...replay!, nodes: viewTree(state.tree).nodes }
  }

  /**
   * Restores, and checks that each unit, and the rest of the tree, is in a state that it had: before any write with a later timestamp,
   * and after every write that is more than `skewMs` older.
   */
  async check(request: Request, skewMs = 0): Promise<Restored> {
    const restored = await this.restore(request)
    const { toTimeMs = Infinity } = request
    const { tree } = this.bed.chronicle
    const paths = [...new Set([...tree.everyPath(), ...restored.nodes.keys()])]
    for (const unit of new Set(paths.map(unitOf))) {
      const isInUnit = (path: string): boolean => unitOf(path) === unit
      const writes = this.commits.filter((commit) =>
        commit.writes.some(({ path }) => isInUnit(path) || (!unit && commit.group === 0)),
      )
      const firstAfter = (timeMs: number): number =>
        writes.find(({ header }) => header.time > timeMs)?.index ?? Infinity
      const low = firstAfter(toTimeMs - skewMs)
      const high = firstAfter(toTimeMs)
      const indexes = [
        low,
        ...writes.map(({ index }) => index).filter((at) => at > low && at <= high),
      ]
      if (high === Infinity) indexes.push(high)
      const textOf = (nodeAt: (path: string) => NodeView | undefined): string =>
        paths
          .filter(isInUnit)
          .map((path) => describe(path, nodeAt(path)))
          .join('')
      const states = indexes.map((index) => textOf((path) => tree.nodeAt(path, index - 1)))
      const found = textOf((path) => restored.nodes.get(path))
      if (!states.includes(found)) assert.equal(found, states[0], `${unit} at ${toTimeMs}`)
    }
    const highest = Math.max(
      ...this.commits.filter(({ writes }) => writes.length > 0).map(({ statZxid }) => statZxid),
    )
    assert.ok(restored.highestZxid >= highest, 'fencing tokens keep rising')
    return restored
  }
}

function describe(path: string, node: NodeView | undefined): string {
  if (node === undefined) return ''
  const { data, czxid, mzxid, pzxid, ctime, mtime, version, cversion, owner } = node
  return `${[path, data, czxid, mzxid, pzxid, ctime, mtime, version, cversion, owner].join(' ')}\n`
}
