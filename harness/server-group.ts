/** What static ensembles and joined clusters have in common: finding the leader, killing members, waiting for agreement and cleaning up. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ServerProcess } from './server-process.ts'
import { eventually } from './wait.ts'

export interface KillPlan<Member> {
  readonly killCount: number
  /** The roles of the victims, repeated as often as needed. The follower is the member after the leader. */
  readonly roles: readonly ('leader' | 'follower')[]
  readonly beforeKill?: (victim: Member, round: number) => Promise<unknown>
  /** Default: waits until the other members have a leader. */
  readonly whileDown?: (victim: Member) => Promise<unknown>
  readonly afterRestart?: (victim: Member) => Promise<unknown>
}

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

  /**
   * Kills the member, by default the leader, and restarts it after `whileDown`, by default once the others have a leader. Returns when all
   * serve.
   * @throws Error if a member is not running before the kill or after the restart
   */
  async killAndRestart(
    member?: Member,
    whileDown: (victim: Member) => Promise<unknown> = () => this.awaitLeader(),
  ): Promise<void> {
    const victim = member ?? (await this.awaitLeader())
    this.#assertAllRunning()
    await victim.kill()
    await whileDown(victim)
    await victim.start()
    await this.awaitServing()
    this.#assertAllRunning()
  }

  /** Kills and restarts one member at a time, as {@link killAndRestart} does. */
  async killInTurn(plan: KillPlan<Member>): Promise<void> {
    const { members } = this
    for (let round = 0; round < plan.killCount; round++) {
      const leader = await this.awaitLeader()
      const follower = members[(members.indexOf(leader) + 1) % members.length]!
      const victim = plan.roles[round % plan.roles.length] === 'leader' ? leader : follower
      await plan.beforeKill?.(victim, round)
      await this.killAndRestart(victim, plan.whileDown)
      await plan.afterRestart?.(victim)
    }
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

  #assertAllRunning(): void {
    const exited = this.members.find(({ isRunning }) => !isRunning)
    if (exited !== undefined) throw new Error(`${exited.name} has exited:\n${exited.log()}`)
  }
}
