/** A real server with scheduled backups in this process, and the disasters that can befall it. Each write adds one numbered node. */
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import type { TestContext } from 'node:test'
import type { BackupDirectory } from '@quorate/backup/directory/backup-directory'
import { DirectoryError } from '@quorate/backup/directory/directory-calls'
import type { BackupStatus } from '@quorate/backup/schedule/backup-status'
import { ZooKeeper } from '@quorate/client'
import type { StoredBackup } from '@quorate/log/backup/stored-backups'
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import { resolveConfig } from '@quorate/config/server-config'
import type { RunningServer } from '@quorate/server/lifecycle/running-server'
import { startServer } from '@quorate/server/lifecycle/start-server'
import { freePorts } from '../../../../harness/ports.ts'
import { until } from '../../../../harness/wait.ts'
import { DirectoryProcess } from '../../../server/src/features/backup/directory-process.ts'
import { LineLog } from '../../../../harness/line-log.ts'
import { openBackupDirectory } from '../../../server/src/features/backup/node-directory.ts'
import { placed } from '../../../server/test/partitions/placed-units.ts'
import { temporaryDirectory } from '../../../server/test/server-fixture.ts'
import { loadBackup } from '../../../data-tools/src/restore/load-source.ts'
import { run } from '../../src/restore/restore-command.ts'
import { runTool } from '../tool-run.ts'
import { backupsIn } from './archive.ts'
import { assertSameFromBucket } from './disk-bucket.ts'

/** The numbers of the writes that a tree has. */
export type State = readonly number[]

export interface Restored {
  /** Undefined if the command has refused. */
  readonly state: State | undefined
  readonly notices: string
}

export const partitioned = 'quorate.partitions=/t/*\nquorate.partitions.groups=1'
const wait = { timeoutMs: 60_000 }

const zxidOf = (path: string): number => Number.parseInt(path.split('.').at(-1)!, 16)

function newestOf(paths: readonly string[], kind: string): string | undefined {
  const files = paths.filter((path) => path.includes(`version-2/${kind}.`))
  return files.toSorted((a, b) => zxidOf(a) - zxidOf(b)).at(-1)
}

export class BackedUpServer {
  readonly root = temporaryDirectory()
  readonly volume = join(this.root, 'volume')
  readonly directory = join(this.volume, 'backups')
  readonly log = new LineLog()
  dataDir = join(this.root, 'data')
  state: State = []
  clockOffsetMs = 0
  isMounted = true
  /** The comparison triples the time of a restore. */
  comparesWithBucket = true
  /** The backup directory waits for this before each step of its work. */
  beforeCall: (name: string) => Promise<void> = () => Promise.resolve()
  readonly #lines: string
  readonly #calls: Promise<unknown>[] = []
  #server: RunningServer | undefined
  /** The node of each write. */
  readonly #paths: string[] = []

  /** @param lines with `quorate.consensus`, the server is an ensemble of one member, and each start begins an epoch */
  static async start(t: TestContext, lines = ''): Promise<BackedUpServer> {
    const member = lines.includes('consensus')
      ? `standaloneEnabled=false\nserver.1=127.0.0.1:${(await freePorts(2)).join(':')}`
      : ''
    const server = new BackedUpServer(t, `${lines}\n${member}`)
    await server.start()
    await server.log.until('BACKUP_SAVED')
    return server
  }

  private constructor(t: TestContext, lines: string) {
    this.#lines = lines
    fs.mkdirSync(this.dataDir)
    fs.writeFileSync(join(this.dataDir, 'myid'), '1')
    const { now } = Date
    Date.now = () => now() + this.clockOffsetMs
    // A child process for each start would take most of the time, and have another clock.
    const files = openBackupDirectory({
      directory: this.directory,
      serverId: 1,
      dataDirectories: [],
    })
    const call = (name: keyof BackupDirectory, ...args: unknown[]): Promise<unknown> => {
      const work = this.beforeCall(name).then((): unknown =>
        Reflect.apply(files[name], files, args),
      )
      this.#calls.push(work)
      return work.catch((error: unknown) => Promise.reject(new DirectoryError(String(error))))
    }
    t.mock.method(DirectoryProcess.prototype, 'call', call)
    t.after(() => this.stop().finally(() => (Date.now = now)))
  }

  get address(): string {
    return `127.0.0.1:${this.#server!.port}`
  }

  get status(): BackupStatus {
    return this.#server!.parts!.views.backups.schedule!.status
  }

  get histories(): readonly string[] {
    const names = backupsIn(this.directory).map(({ manifest }) => manifest.history)
    return [...new Set(names)].map((name) => join(this.directory, name))
  }

  async start(): Promise<void> {
    const path = join(this.root, 'zoo.cfg')
    const text = `dataDir=${this.dataDir}\nclientPort=0\nclientPortAddress=127.0.0.1\nforceSync=no\npreAllocSize=16\ntickTime=200\ninitLimit=100\nsyncLimit=100\nmaxSessionTimeout=60000
quorate.backup.dir=${this.directory}\nquorate.backup.retainCount=2\nquorate.backup.interval=999d\nquorate.history.allowAnonymous=true\n${this.#lines}`
    fs.writeFileSync(path, text)
    const { config } = resolveConfig({ file: { path, text } })
    const server = (this.#server = await startServer({ config, log: this.log }))
    await until(
      () =>
        server.mode !== undefined && server.parts!.core.inspection.health?.notReady === undefined,
      wait,
    )
  }

  /** Unless it `archives`, the last writes may be missing from the backups, as after a crash. */
  async stop({ archives = false } = {}): Promise<void> {
    if (archives) await this.#server?.parts!.views.maintenance.drainForStop()
    await this.#server?.stop()
    this.#server = undefined
    await Promise.allSettled(this.#calls.splice(0))
  }

  async write(count = 1): Promise<void> {
    await using zk = new ZooKeeper(`127.0.0.1:${this.#server!.port}`)
    for (const path of this.state.length === 0 ? ['/t', '/t/u'] : [])
      await zk.createIfAbsent(path, '')
    if (this.#lines.includes(partitioned)) await placed(this.#server!, ['/t/u'])
    for (let i = 0; i < count; i++) await this.writeBelow(zk, '/t/u')
  }

  async writeBelow(zk: ZooKeeper, parent: string): Promise<void> {
    const path = `${parent}/${this.#paths.length + 1}`
    const number = this.#paths.push(path)
    await zk.create(path, '')
    this.state = [...this.state, number]
  }

  /** Waits until a checkpoint of the root group includes the last write. */
  async checkpointed(zk: ZooKeeper): Promise<void> {
    const path = this.#paths.at(-1)!
    const { czxid } = (await zk.exists(path))!
    const { placement } = this.#server!.parts!.core.partitions!.node
    const group = placement.units.get(dirname(path))?.group ?? 0
    await until(() => (placement.checkpoints.at(-1)?.positions[group] ?? 0) >= czxid, wait)
  }

  /** @returns the data group of each unit */
  placed(units: readonly string[]): Promise<number[]> {
    return placed(this.#server!, units)
  }

  /** A time by the server's clock that is after all writes so far, and before all later ones. */
  async mark(): Promise<string> {
    const timeMs = Date.now()
    await until(() => Date.now() > timeMs + 1, wait)
    return new Date(timeMs).toISOString()
  }

  async backUp(): Promise<StoredBackup> {
    await this.#server!.parts!.views.backups.schedule!.takeNow()
    const { message } = this.log.lines.findLast(({ code }) => code === 'BACKUP_SAVED')!
    return backupsIn(/backup (\S+),/.exec(message)![1])[0]
  }

  /** Writes, and then deletes the root group's logs and snapshots of everything before. */
  async purge(): Promise<void> {
    const old = this.#dataFiles(false)
    for (let i = 0; i < 2; i++) {
      await this.write()
      await this.#server!.parts!.core.snapshots.take()
    }
    // A root group without new writes still needs its last snapshot and log.
    const newest = ['snapshot', 'log'].map((kind) => newestOf(this.#dataFiles(false), kind))
    for (const path of old) if (!newest.includes(path)) fs.rmSync(path, { force: true })
    // The attempt stands for the next round, which is up to ten seconds away.
    await this.backUp().catch(() => {})
    await this.write()
  }

  /** An unmounted volume leaves an empty mount point. The next mount fails if anything was written there. */
  async setMounted(isMounted: boolean): Promise<void> {
    if (isMounted === this.isMounted) return
    await until(() => this.#server === undefined || !this.status.isRunning, wait)
    const away = join(this.root, 'away')
    this.isMounted = isMounted
    if (isMounted) return fs.renameSync(away, this.volume)
    fs.renameSync(this.volume, away)
    fs.mkdirSync(this.volume)
  }

  /** As a clean-up job does, which leaves the epochs and the record of the backups. */
  wipe(): void {
    for (const path of this.#dataFiles(true)) fs.rmSync(path)
    // Raft refuses to start with only its own state.
    for (const name of this.#lines.includes('raft')
      ? ['consensusState', 'currentEpoch', 'durableMark']
      : [])
      fs.rmSync(join(this.dataDir, 'version-2', name))
    this.state = []
  }

  /** @returns a function that puts the present files back in place, as the rollback of a virtual machine does */
  saveDisk(): () => void {
    const copy = this.copyData()
    const state = this.state
    return () => {
      for (const parent of [this.dataDir, join(this.dataDir, 'version-2')])
        for (const name of fs.readdirSync(parent))
          if (name !== 'version-2') fs.rmSync(join(parent, name), { recursive: true })
      fs.cpSync(copy, this.dataDir, { recursive: true })
      this.state = state
    }
  }

  copyData(): string {
    const copy = temporaryDirectory()
    fs.cpSync(this.dataDir, copy, { recursive: true })
    return copy
  }

  /** Restores into a new directory, and compares that with a restore from a bucket. */
  async restore(from: string, ...args: string[]): Promise<Restored> {
    const dataDir = temporaryDirectory()
    if (this.comparesWithBucket && from.startsWith(this.directory)) {
      // The server may extend the original between the two runs.
      const copy = temporaryDirectory()
      fs.cpSync(this.directory, copy, { recursive: true })
      await assertSameFromBucket(from.replace(this.directory, copy), [dataDir, ...args])
    }
    return await this.#restore([from, dataDir, ...args], dataDir)
  }

  async restoreInPlace(from: string): Promise<void> {
    const args = [from, join(this.root, 'zoo.cfg'), '--replace']
    const { state, notices } = await this.#restore(args, this.dataDir)
    if (state === undefined) throw new Error(notices)
    this.state = state
  }

  async #restore(args: readonly string[], dataDir: string): Promise<Restored> {
    const result = await runTool(run, args)
    // A history that is named, and is the only one, always gets the advice about --epoch.
    const notices = result.notices.filter((it) => !it.includes('may be a copy')).join('\n')
    if (result.code !== 0) return { state: undefined, notices }
    const folder = join(dataDir, 'version-2')
    const name = fs.readdirSync(folder).find((each) => each.startsWith('snapshot.'))!
    const { znodes } = (await loadBackup(join(folder, name), undefined)).tree
    const find = (path: string): number => znodes.find(utf8Encode(path), 0, path.length)
    const all = Array.from({ length: this.#paths.length }, (_, i) => i + 1)
    return {
      state: all.filter((each) => find(this.#paths[each - 1]) !== find('/missing')),
      notices,
    }
  }

  #dataFiles(includesGroups: boolean): readonly string[] {
    const pattern = /version-2\/(?:log|snapshot)\.[\da-f]+$/
    return fs
      .readdirSync(this.dataDir, { recursive: true, encoding: 'utf8' })
      .filter((name) => pattern.test(name) && (includesGroups || !name.startsWith('groups')))
      .map((name) => join(this.dataDir, name))
  }
}
