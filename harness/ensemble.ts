/** A static ensemble on the loopback interface. Each member can be a different kind of server. */
import { join } from 'node:path'
import { EnsembleMember, type KindName, type MemberSettings } from './ensemble-member.ts'
import { freePorts } from './ports.ts'
import { ServerGroup } from './server-group.ts'
import { type ServerKind, type ServerOptions, withDefaults } from './server-process.ts'

/** The server options apply to all members. Each member gets a subdirectory of `directory`. */
export interface EnsembleOptions extends Omit<ServerOptions, 'dataDirectory'> {
  /** Their IDs are 1, 2 and so on. With equal histories, the highest ID in the first quorum is elected. */
  readonly voters: readonly (KindName | ServerKind)[]
  /** Their IDs follow those of the voters. */
  readonly observers?: readonly (KindName | ServerKind)[]
  /** The hosts of a server's quorum and election ports. Default: 127.0.0.1. */
  readonly peerHosts?: (id: number) => readonly string[]
}

export const threeServers: EnsembleOptions = { voters: ['quorate', 'quorate', 'quorate'] }

const ensembleDefaults = [
  'tickTime=1000',
  'initLimit=20',
  'syncLimit=8',
  'maxSessionTimeout=300000',
]

export class Ensemble extends ServerGroup<EnsembleMember> {
  readonly members: readonly EnsembleMember[]

  private constructor(options: EnsembleOptions, settings: readonly MemberSettings[]) {
    super(options.directory)
    const { peerHosts = () => ['127.0.0.1'] } = options
    const serverLines = settings.map((each) => serverLine(each, peerHosts(each.id)))
    const shared = [...withDefaults(ensembleDefaults, options.configuration), ...serverLines]
    this.members = settings.map((each) => {
      const directory = join(this.directory, `server${each.id}`)
      const configuration = each.role === 'observer' ? ['peerType=observer', ...shared] : shared
      return new EnsembleMember(each, { heapMb: 128, ...options, directory, configuration })
    })
  }

  /** Writes the members' files, and starts none of them. */
  static async create(options: EnsembleOptions): Promise<Ensemble> {
    const { voters, observers = [] } = options
    const kinds = [...voters, ...observers]

    const ports = await freePorts(3 * kinds.length)
    const settings = kinds.map((kind, i): MemberSettings => ({
      id: i + 1,
      kind,
      role: i < voters.length ? 'participant' : 'observer',
      clientPort: ports[3 * i]!,
      quorumPort: ports[3 * i + 1]!,
      electionPort: ports[3 * i + 2]!,
    }))
    return new Ensemble(options, settings)
  }

  /**
   * Creates an ensemble and starts it. If that fails, nothing is left running.
   * @param electors the IDs of the members that start first. Default: all voters but the first, so that the highest ID leads.
   */
  static async start(options: EnsembleOptions, electors?: readonly number[]): Promise<Ensemble> {
    const ensemble = await Ensemble.create(options)
    try {
      await ensemble.startInOrder(electors ?? options.voters.slice(1).map((_kind, i) => i + 2))
      return ensemble
    } catch (error) {
      await ensemble.dispose()
      throw error
    }
  }

  /** Starts the electors, and the other members once there is a leader. Returns when all serve. */
  async startInOrder(electors: readonly number[]): Promise<void> {
    await startAll(electors.map((id) => this.member(id)))
    await startAll(this.members.filter(({ isRunning }) => !isRunning))
  }

  member(id: number): EnsembleMember {
    const member = this.members[id - 1]
    if (member === undefined) throw new Error(`there is no server ${id}`)
    return member
  }
}

/** Starts the members at the same time, and returns when all of them serve. */
export async function startAll(members: readonly EnsembleMember[]): Promise<void> {
  await Promise.all(members.map((member) => member.start()))
  await Promise.all(members.map((member) => member.awaitServing()))
}

function serverLine(member: MemberSettings, hosts: readonly string[]): string {
  const { id, quorumPort, electionPort, clientPort, role } = member
  const addresses = hosts.map((host) => `${host}:${quorumPort}:${electionPort}`)
  return `server.${id}=${addresses.join('|')}:${role};127.0.0.1:${clientPort}`
}
