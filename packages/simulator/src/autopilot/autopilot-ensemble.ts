/** A pool of machines that join and leave one ensemble. A machine keeps its name, and has another ID each time it joins. */
import type { Policy } from '@quorate/cluster/autopilot/policy'
import { JoinError } from '@quorate/cluster/join/join-error'
import { leaveCluster } from '@quorate/cluster/join/leave'
import type { HostPort } from '@quorate/protocol/peer/host-port'
import { Host } from '../host.ts'
import { Ensemble, type EnsembleOptions } from '../server/ensemble.ts'
import type { World } from '../world.ts'
import {
  type AutopilotSettings,
  autopilotTiming,
  drawAutopilotSettings,
} from './autopilot-settings.ts'
import { ForeignServer } from './foreign-server.ts'
import { clientPort, JoiningServer, type ServerPool } from './joining-server.ts'
import { type ClusterParts, ProcessPorts } from './process-ports.ts'

/** Machines besides those of the topology. */
const extraMachines = 2
const leaveTimeoutMs = 5_000

export class AutopilotEnsemble extends Ensemble implements ServerPool {
  readonly autopilot: AutopilotSettings
  readonly policy: Policy
  readonly machines: readonly JoiningServer[]
  readonly seeds: readonly HostPort[]
  readonly foreign: ForeignServer | undefined
  idMax: number
  readonly #world: World
  readonly #shell: Host
  readonly #ports: ProcessPorts
  readonly #holderById = new Map<number, string>()

  constructor(parts: ClusterParts, options: EnsembleOptions) {
    const { world, network } = parts
    const machines: JoiningServer[] = []
    super(world, network, {
      ...options,
      spareCount: options.spareCount + extraMachines,
      // Autopilot supports neither hierarchical quorums nor observer masters.
      fixedSettings: { hasGroups: false, hasObserverMasters: false },
      createServer(number, ensemble) {
        machines.push(new JoiningServer(number, parts, ensemble as AutopilotEnsemble))
        return machines.at(-1)!
      },
    })
    this.#world = world
    this.machines = machines
    this.seeds = machines.map(({ address }) => address)
    this.policy = { ...autopilotTiming, enabled: true, voters: options.voterCount }
    this.autopilot = drawAutopilotSettings(world.random.fork('autopilot'))
    world.scheduler.note('operator', 'runs autopilot with %', JSON.stringify(this.autopilot))
    this.idMax = machines.length + this.autopilot.extraIdCount
    const firstCount = options.voterCount + options.observerCount
    if (this.autopilot.isBootstrapped) machines[0]!.found('bootstrap')
    else for (const machine of machines.slice(0, firstCount)) machine.found('lines')
    for (const machine of machines.slice(firstCount)) machine.switchOff(true)
    if (this.autopilot.reusesAddresses === true) this.foreign = new ForeignServer(parts, this)
    this.#shell = new Host('operator', world.scheduler)
    this.#shell.powerOn()
    network.addHost(this.#shell)
    this.#ports = new ProcessPorts(this.#shell, parts)
  }

  get running(): readonly JoiningServer[] {
    return this.machines.filter(({ isOff }) => !isOff)
  }

  /** The running machines that are or will be members. A removed server configured by `server.N` lines runs on, but never rejoins. */
  get available(): readonly JoiningServer[] {
    const { members } = this
    return this.running.filter((it) => !it.hasServerLines || (members?.includes(it) ?? true))
  }

  override get members(): readonly JoiningServer[] | undefined {
    const memberById = this.leader?.membership?.memberById
    return (
      memberById &&
      this.machines.filter(
        ({ storedId = 0, host }) =>
          memberById.get(storedId)?.quorumAddresses[0]?.host === host.name,
      )
    )
  }

  /** The last machine that had this ID. */
  override nameOf(serverId: number): string {
    // The base class names the machines before this class has its fields.
    const holder = #holderById in this ? this.#holderById.get(serverId) : undefined
    return holder ?? super.nameOf(serverId)
  }

  granted(serverId: number, machine: JoiningServer): void {
    if (this.#holderById.has(serverId)) this.#world.reported('AUTOPILOT reused ID')
    this.#holderById.set(serverId, machine.host.name)
  }

  /** With autopilot, a lost disk means a new identity, so only the operator destroys disks. */
  override mayLoseDisk(): boolean {
    return false
  }

  /** Whether the voters that still have their disks are a quorum without this machine. */
  canSpare(machine: JoiningServer): boolean {
    const memberships = this.leader?.memberships ?? []
    const others = this.members?.filter((it) => it !== machine).map(({ storedId }) => storedId)
    return (
      others !== undefined &&
      memberships.every(({ quorums }) => quorums.isQuorum((id) => others.includes(id)))
    )
  }

  /** Runs `quorate leave`, which may be refused or time out. */
  requestLeave(machine: JoiningServer): void {
    machine.isLeaving = true
    const leaving = leaveCluster(this.#ports.caller, {
      servers: [machine.address],
      dryRun: false,
      timeoutMs: leaveTimeoutMs,
      defaultPort: clientPort,
    }).then(
      ({ type }) => type,
      (error: unknown) => {
        if (error instanceof JoinError) return error.message
        throw error
      },
    )
    this.#ports.follow(leaving, (outcome) => {
      machine.isLeaving = false
      this.#shell.note('has asked % to leave: %', machine.host.name, outcome)
    })
  }

  get isAtTarget(): boolean {
    const leader = this.leader as JoiningServer | undefined
    return leader !== undefined && this.#difference(leader) === undefined
  }

  /** The target is the wanted number of voters, and a membership of exactly the available machines, all of them serving. */
  unmetTarget(): string | undefined {
    const leader = this.leader as JoiningServer | undefined
    if (leader === undefined) return 'there is no leader'
    const problem = this.#difference(leader)
    return problem && `${problem}; autopilot says: ${leader.agent?.status().reason}`
  }

  #difference(leader: JoiningServer): string | undefined {
    const { members = [], available, policy } = this
    const [active, pending] = leader.memberships
    const listed = [...(active?.memberById.values() ?? [])]
    if ((pending?.version ?? 0) > (active?.version ?? 0)) return 'a reconfiguration is pending'
    const voterCount = listed.filter(({ isVoter }) => isVoter).length
    if (voterCount !== policy.voters) return `there are ${voterCount} of ${policy.voters} voters`
    const gone = listed.find(({ id }) => !members.some((it) => it.storedId === id && !it.isOff))
    if (gone !== undefined) return `server ${gone.id} is gone, but is still a member`
    const idle = available.find((it) => !members.includes(it) || it.role === undefined)
    if (idle !== undefined) return `${idle.host.name} is not a serving member`
    const records = leader.agent?.registry()?.members ?? []
    if (records.length !== listed.length || records.some(({ state }) => state !== 'active'))
      return 'the registry does not match the membership'
    return this.machines.some(({ isLeaving }) => isLeaving) ? 'a leave is in flight' : undefined
  }
}
