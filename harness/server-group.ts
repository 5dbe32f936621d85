/** What static ensembles and joined clusters have in common: finding the leader, waiting for agreement and cleaning up. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ServerProcess } from './server-process.ts'
import { eventually } from './wait.ts'

export abstract class ServerGroup<Member extends ServerProcess> implements AsyncDisposable {
  abstract readonly members: readonly Member[]
  readonly directory: string

  constructor(directory: string = mkdtempSync(join(tmpdir(), 'quorate-ensemble-'))) {
    this.directory = directory
  }

  get running(): readonly Member[] {
    return this.members.filter(({ isRunning }) => isRunning)
  }

  /** The addresses of all members, including the stopped ones. */
  get connectString(): string {
    return this.members.map(({ address }) => address).join(',')
  }

  /** The member that reports that it is the leader, if there is one. */
  async leader(): Promise<Member | undefined> {
    const { running } = this
    const states = await Promise.all(running.map((member) => member.state()))
    return running.find((_member, i) => states[i]?.mode === 'leader')
  }

  awaitLeader(): Promise<Member> {
    const wait = { what: 'a leader', timeoutMs: 60_000, explain: () => this.logTails() }
    return eventually(wait, () => this.leader())
  }

  /** Waits until all running members serve. */
  async awaitServing(): Promise<void> {
    await Promise.all(this.running.map((member) => member.awaitServing()))
  }

  /** Kills the member, by default the leader, and restarts it once the others have a leader. Returns when all serve. */
  async killAndRestart(member?: Member): Promise<void> {
    const victim = member ?? (await this.awaitLeader())
    await victim.kill()
    await this.awaitLeader()
    await victim.start()
    await this.awaitServing()
  }

  /** Waits until all running members have the same last applied zxid, and returns it. */
  awaitEqualZxids(): Promise<bigint> {
    let seen = ''
    return eventually({ what: 'equal zxids', timeoutMs: 30_000, explain: () => seen }, async () => {
      const states = await Promise.all(this.running.map((member) => member.state()))
      const zxids = states.map((state) => state?.zxid)
      seen = this.running.map(({ name }, i) => `${name} ${zxids[i]?.toString(16)}`).join(', ')
      return zxids.every((zxid) => zxid === zxids[0]) ? zxids[0] : undefined
    })
  }

  logTails(): string {
    return this.members.map((member) => `${member.name}:\n${member.logTail(15)}`).join('\n')
  }

  /** Kills all members, and removes the directory unless `INTEROP_KEEP` is set. */
  async dispose(): Promise<void> {
    await Promise.all(this.members.map((member) => member.kill()))
    if (process.env['INTEROP_KEEP'] === undefined)
      rmSync(this.directory, { recursive: true, force: true })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.dispose()
  }
}
