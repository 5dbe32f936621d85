/** The systems that benchmarks compare: how their servers are configured, and how they are queried. */
import { join } from 'node:path'
import { adminRequest, adminSettings } from '../../harness/admin-api.ts'
import type { EnsembleMember } from '../../harness/ensemble-member.ts'
import { Ensemble } from '../../harness/ensemble.ts'
import { fourLetterWord } from '../../harness/four-letter-words.ts'
import { freePort } from '../../harness/ports.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { runChecked } from '../../harness/run-program.ts'
import { serverKind, ServerProcess, withDefaults } from '../../harness/server-process.ts'
import type { Figures } from '../runner/results.ts'
import type { Conditions } from './conditions.ts'

export interface System {
  /** The name in results files and tables. */
  readonly name: string
  readonly isJvm?: boolean
  /** Writes the files of `size` servers under `directory`, and starts none of them. */
  create(size: number, directory: string, conditions: Conditions): Promise<readonly ServerProcess[]>
  /** What zkbench needs to reach these servers, unless that is the ZooKeeper protocol on their client ports. */
  zkbenchOptions?(servers: readonly ServerProcess[]): Figures
  isLeader(server: ServerProcess): Promise<boolean>
  /** Returns a function that moves the leadership to `successor`. Absent if the system has no such command. */
  prepareTransfer?(leader: ServerProcess, successor: ServerProcess): Promise<() => Promise<unknown>>
  /** Discards old revisions, in a system that would otherwise keep them all. */
  compact?(server: ServerProcess): Promise<void>
  version(server: ServerProcess): Promise<string>
}

export interface SystemOptions {
  /** Further lines of zoo.cfg, or flags of etcd. */
  readonly settings?: readonly string[]
  /** A command to put in front of that of the server with this index. It must replace itself with the server. */
  readonly wrapper?: (index: number) => readonly string[]
}

export interface JavaOptions {
  readonly java: string
  readonly apacheClasspath: string
}

export const javaOptions: JavaOptions = {
  java: 'java',
  apacheClasspath: '/usr/share/java/zookeeper.jar',
}

/** The timeouts of ZooKeeper's example configuration, in place of those that the harness uses for tests. */
const timeouts = ['tickTime=2000', 'initLimit=10', 'syncLimit=5', 'maxSessionTimeout=40000']

/** These settings also turn purging off, so that snapshots can be counted. */
export function snapshotEvery(snapCount: number): readonly string[] {
  return [`snapCount=${snapCount}`, 'forceSync=yes', 'autopurge.purgeInterval=0']
}

export function quorate(
  name: string,
  options: SystemOptions & { readonly checkout?: string } = {},
): System {
  const program = join(options.checkout ?? repositoryRoot, 'packages/cli/bin/quorate')
  const command = [process.execPath, program, 'server']
  return zooKeeperCompatible(name, command, /quorate-([\d.]+\d(?:-dev)?)/, options)
}

/** Quorate with its admin server, which a transfer of the leadership needs. */
export function administeredQuorate(name: string, settings: readonly string[] = []): System {
  const admin = Object.entries(adminSettings).map(([key, value]) => `${key}=${value}`)
  return {
    ...quorate(name, { settings: [...admin, ...settings] }),
    async prepareTransfer(leader, successor) {
      // The first request loads the HTTP framework.
      await adminRequest(leader, '/v1/drain')
      const { id } = successor as EnsembleMember
      return () => adminRequest(leader, '/v1/leader/transfer', { to: id })
    },
  }
}

/** Runs with the JVM's defaults and the heap size of ZooKeeper's start script. The harness's own flags would slow it down. */
export function zooKeeper(
  { java, apacheClasspath }: JavaOptions,
  options: SystemOptions = {},
): System {
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
  const command = [java, '-Xmx1000m', '-cp', apacheClasspath, main]
  return {
    ...zooKeeperCompatible('ZooKeeper', command, /version: ([\d.]+\d)/, options),
    isJvm: true,
  }
}

function zooKeeperCompatible(
  name: string,
  command: readonly string[],
  versionPattern: RegExp,
  { settings = [], wrapper = () => [] }: SystemOptions,
): System {
  const configuration = withDefaults(timeouts, settings)
  return {
    name,
    async create(size, directory, conditions) {
      const slowed = [...(await conditions.wrapper('libc')), ...command, '{config}']
      const kindOf = (index: number) => serverKind(name, [...wrapper(index), ...slowed])
      const options = { configuration, directory }
      if (size === 1) return [new ServerProcess(kindOf(0), { port: await freePort() }, options)]
      const voters = Array.from({ length: size }, (_, index) => kindOf(index))
      const { members } = await Ensemble.create({ ...options, voters })
      for (const { id, address, settings: ports } of members) {
        const quorumPort = await conditions.distantPort(ports.quorumPort)
        const line = `127.0.0.1:${quorumPort}:${await conditions.distantPort(ports.electionPort)};${address}`
        for (const other of members)
          if (other.id !== id && quorumPort !== ports.quorumPort)
            other.configure(`server.${id}`, line)
      }
      return members
    },
    isLeader: async (server) => (await server.state())?.mode === 'leader',
    version: async ({ port }) =>
      versionPattern.exec(await fourLetterWord(port, 'srvr'))?.[1] ?? 'unknown',
  }
}

const url = (port: number): string => `http://127.0.0.1:${port}`

async function etcdMetric({ port }: ServerProcess, name: string): Promise<number> {
  return figureIn(await (await fetch(`${url(port)}/metrics`)).text(), name)
}

/** Calls etcd's JSON gateway. */
export async function etcdCall({ port }: ServerProcess, call: string, body = {}): Promise<unknown> {
  const request = { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(`${url(port)}/v3/${call}`, request)
  if (!response.ok) throw new Error(`etcd's ${call} has failed: ${await response.text()}`)
  return response.json()
}

export function etcd(
  program: string,
  { settings = [], wrapper = () => [] }: SystemOptions = {},
): System {
  return {
    name: 'etcd',
    async create(size, directory, conditions) {
      const slowed = [...(await conditions.wrapper('go')), program]
      const voters = Array.from({ length: size }, (_, index) => ({
        name: 'etcd',
        command() {
          const own = etcdArguments(members[index]!, peerPorts)
          const [command, ...args] = [...wrapper(index), ...slowed, ...own, ...settings]
          return { command: command!, args }
        },
      }))
      const { members }: Ensemble = await Ensemble.create({ voters, directory })
      const peerPorts: number[] = await Promise.all(
        members.map((it) => conditions.distantPort(it.settings.quorumPort)),
      )
      return members
    },
    zkbenchOptions: () => ({ proto: 'etcd' }),
    isLeader: async (server) => (await etcdMetric(server, 'etcd_server_is_leader')) === 1,
    async prepareTransfer(leader, successor) {
      const status = await etcdCall(successor, 'maintenance/status')
      const targetID = (status as { header: { member_id: string } }).header.member_id
      return () => etcdCall(leader, 'maintenance/transfer-leadership', { targetID })
    },
    async compact(server) {
      // etcd refuses to compact a revision twice, so this makes a new one.
      const put = await etcdCall(server, 'kv/put', { key: btoa('compacted') })
      const { revision } = (put as { header: { revision: string } }).header
      await etcdCall(server, 'kv/compaction', { revision, physical: true })
    },
    version: async () =>
      /Version: (\S+)/.exec(await runChecked([program, '--version']))?.[1] ?? 'unknown',
  }
}

function etcdArguments(member: EnsembleMember, peerPorts: readonly number[]): string[] {
  return [
    `--name=s${member.id}`,
    `--data-dir=${join(member.directory, 'etcd')}`,
    `--listen-client-urls=${url(member.port)}`,
    `--advertise-client-urls=${url(member.port)}`,
    `--listen-peer-urls=${url(member.settings.quorumPort)}`,
    `--initial-advertise-peer-urls=${url(peerPorts[member.id - 1]!)}`,
    `--initial-cluster=${peerPorts.map((port, index) => `s${index + 1}=${url(port)}`).join(',')}`,
    // etcd keeps every revision until it is compacted, and the default quota of 2 GiB would stop the writes.
    '--quota-backend-bytes=8589934592',
    '--log-level=warn',
  ]
}

/** The number after `name` in Prometheus metrics. */
function figureIn(text: string, name: string): number {
  const value = new RegExp(`^${name}\\s(\\S+)$`, 'm').exec(text)?.[1]
  if (value === undefined) throw new Error(`the server does not report ${name}`)
  return Number(value)
}
