/** An ensemble in which every hosting step succeeds at once, and which checks the invariants of each. */
import assert from 'node:assert/strict'
import { decideLeaders } from '../../../src/balancer/decisions/decide-leaders.ts'
import { decideReplicas } from '../../../src/balancer/decisions/decide-replicas.ts'
import type { HostingStep, Obstacle } from '../../../src/balancer/decisions/step.ts'
import type { HostingView, ServerView } from '../../../src/balancer/decisions/view.ts'
import type { GroupRecord } from '../../../src/model/records.ts'

interface ModelGroup {
  record: GroupRecord
  leaderId: number
  voters: number[]
  observers: number[]
}

const calm = { isLeaderCoolingDown: false, isChangeOverdue: false }

export class HostingModel {
  readonly groups: ModelGroup[]
  readonly steps: HostingStep[] = []
  readonly #replicas: number
  #servers: ServerView[]

  constructor(serverCount: number, hostsOfGroups: readonly (readonly number[])[], replicas = 3) {
    this.#replicas = replicas
    this.#servers = Array.from({ length: serverCount }, (_, i) => ({
      id: i + 1,
      health: 'ready',
      isExcluded: false,
    }))
    this.groups = hostsOfGroups.map((hosts, i) => ({
      record: { id: i + 1, founders: [], hosts },
      leaderId: hosts.at(-1)!,
      voters: [...hosts],
      observers: [],
    }))
  }

  get hosts(): (readonly number[])[] {
    return this.groups.map(({ record }) => record.hosts)
  }

  get view(): HostingView {
    const groups = this.groups.map((group) => {
      const { record, voters, observers } = group
      if (!this.#hasMajority(group)) return { record, members: undefined, ...calm }
      if (!this.#isUp(group.leaderId)) group.leaderId = voters.find((id) => this.#isUp(id))!
      const caughtUp = [...voters, ...observers].filter((id) => this.#isUp(id))
      return {
        record,
        members: { leaderId: group.leaderId, voters, observers, caughtUp },
        ...calm,
      }
    })
    return { rootLeaderId: 1, servers: this.#servers, groups }
  }

  /** A server that is not ready is down. */
  set(serverId: number, state: Partial<ServerView> | 'removed'): void {
    this.#servers = this.#servers.flatMap((server) => {
      if (server.id !== serverId) return [server]
      return state === 'removed' ? [] : [{ ...server, ...state }]
    })
  }

  /** @returns the obstacles, or undefined if a step was taken */
  round(): Obstacle[] | undefined {
    const all = decideReplicas(this.view, this.#replicas)
    const steps = all.filter((step) => step.action !== 'wait')
    const leaderMove = steps.length === 0 ? decideLeaders(this.view) : undefined
    if (leaderMove !== undefined) steps.push(leaderMove)
    for (const step of steps) this.#apply(step)
    return steps.length === 0 ? all.filter((step) => step.action === 'wait') : undefined
  }

  settle(): Obstacle[] {
    for (let count = 0; count < 500; count++) {
      const obstacles = this.round()
      if (obstacles !== undefined) return obstacles
    }
    return assert.fail(`the balancer does not settle: ${JSON.stringify(this.steps.slice(-8))}`)
  }

  #apply(step: HostingStep): void {
    const group = this.groups[step.group - 1]
    this.steps.push(step)
    if (step.action === 'update-group') group.record = step.record
    else if (step.action === 'move-leader') group.leaderId = step.to
    else {
      const { serverId, role } = step
      if (role === 'voter') assert.ok(group.observers.includes(serverId) && this.#isUp(serverId))
      group.voters = group.voters.filter((id) => id !== serverId)
      group.observers = group.observers.filter((id) => id !== serverId)
      if (serverId === group.leaderId) group.leaderId = group.voters.find((id) => this.#isUp(id))!
      if (role !== 'none') group[role === 'voter' ? 'voters' : 'observers'].push(serverId)
    }
    assert.ok(this.#hasMajority(group), 'a step keeps the majority')
    assert.ok(group.voters.includes(group.leaderId) && this.#isUp(group.leaderId))
    for (const id of [...group.voters, ...group.observers])
      assert.ok(group.record.hosts.includes(id))
  }

  #isUp(serverId: number): boolean {
    return this.#servers.find(({ id }) => id === serverId)?.health === 'ready'
  }

  #hasMajority({ voters }: ModelGroup): boolean {
    return 2 * voters.filter((id) => this.#isUp(id)).length > voters.length
  }
}
