/**
 * Drops packets that enter a network namespace, with nftables or iptables. If neither is available, neighbour entries send the packets to
 * a MAC address that does not exist.
 */
import { runChecked, tryCommand } from '../../../harness/run-program.ts'

export interface PacketFilter {
  readonly name: string
  /** Whether it can drop some packets only. */
  readonly hasLoss: boolean
  /** Makes the namespace ready. */
  prepare(namespace: string): Promise<void>
  /** From now on what comes from `source` into the namespace of `target` is dropped. */
  drop(source: Host, target: Host): Promise<void>
  /** Drops this part of all that comes into the namespace. */
  lose(target: Host, part: number): Promise<void>
  /** Lets everything in and out again. */
  clear(host: Host, others: readonly Host[]): Promise<void>
}

/** A host with its own network interface. The clients' interface is the bridge, which is outside all namespaces. */
export interface Host {
  readonly address: string
  readonly namespace: string | undefined
  readonly device: string
}

/** @param namespace a namespace in which to try the filters */
export function choosePacketFilter(namespace: string): {
  readonly filter: PacketFilter
  readonly refused: readonly string[]
} {
  const refused: string[] = []
  for (const { filter, probe } of [
    { filter: nftables, probe: ['nft', 'list', 'ruleset'] },
    { filter: iptables, probe: ['iptables', '--list'] },
  ]) {
    const failure = tryCommand(inside(namespace, probe))
    if (failure === undefined) return { filter, refused }
    refused.push(`no ${filter.name} (${failure})`)
  }
  return { filter: neighbours, refused }
}

export function inside(namespace: string, args: readonly string[]): readonly string[] {
  return ['nsenter', `--net=/run/netns/${namespace}`, ...args]
}

function namespaceOf({ namespace, address }: Host): string {
  if (namespace === undefined) throw new Error(`${address} has no namespace`)
  return namespace
}

const nftables: PacketFilter = {
  name: 'nftables',
  hasLoss: true,
  async prepare(namespace) {
    const lines = [
      'add table inet faults',
      'add set inet faults from { type ipv4_addr; }',
      'add set inet faults to { type ipv4_addr; }',
      'add chain inet faults in { type filter hook input priority 0; }',
      'add chain inet faults losses { type filter hook input priority 1; }',
      'add chain inet faults out { type filter hook output priority 0; }',
      'add rule inet faults in ip saddr @from drop',
      'add rule inet faults out ip daddr @to drop',
    ]
    await runChecked(inside(namespace, ['nft', lines.join('\n')]))
  },
  async drop(source, target) {
    // Clients have no namespace, so packets to them are dropped at the sender.
    const [at, set, address] =
      target.namespace === undefined
        ? [source, 'to', target.address]
        : [target, 'from', source.address]
    const line = `add element inet faults ${set} { ${address} }`
    await runChecked(inside(namespaceOf(at), ['nft', line]))
  },
  async lose(target, part) {
    const percent = Math.round(part * 100)
    const line = `add rule inet faults losses numgen random mod 100 < ${percent} drop`
    await runChecked(inside(namespaceOf(target), ['nft', line]))
  },
  async clear(host) {
    const lines = [
      'flush set inet faults from',
      'flush set inet faults to',
      'flush chain inet faults losses',
    ]
    await runChecked(inside(namespaceOf(host), ['nft', lines.join('\n')]))
  },
}

const iptables: PacketFilter = {
  name: 'iptables',
  hasLoss: true,
  async prepare() {},
  async drop(source, target) {
    const args =
      target.namespace === undefined
        ? inside(namespaceOf(source), ['iptables', '-A', 'OUTPUT', '-d', target.address])
        : inside(target.namespace, ['iptables', '-A', 'INPUT', '-s', source.address])
    await runChecked([...args, '-j', 'DROP'])
  },
  async lose(target, part) {
    const match = ['-m', 'statistic', '--mode', 'random', '--probability', String(part)]
    await runChecked(
      inside(namespaceOf(target), ['iptables', '-A', 'INPUT', ...match, '-j', 'DROP']),
    )
  },
  async clear(host) {
    await runChecked(inside(namespaceOf(host), ['iptables', '-F']))
  },
}

/** No machine has this address, because its locally administered bit is set. */
const nobody = '02:00:00:00:00:01'

const neighbours: PacketFilter = {
  name: 'neighbour entries',
  hasLoss: false,
  async prepare() {},
  async drop(source, target) {
    const entry = ['neigh', 'replace', target.address, 'lladdr', nobody, 'nud', 'permanent']
    await runChecked([...ipOf(source), ...entry, 'dev', source.device])
  },
  lose() {
    throw new Error('neighbour entries cannot drop some packets only')
  },
  async clear(host, others) {
    // Of the clients' interface, too: it has no turn of its own.
    for (const other of others) {
      for (const [here, there] of [
        [host, other],
        [other, host],
      ] as const) {
        const found = await runChecked([...ipOf(here), 'neigh', 'show', there.address])
        if (found.includes(nobody))
          await runChecked([...ipOf(here), 'neigh', 'del', there.address, 'dev', here.device])
      }
    }
  },
}

function ipOf({ namespace }: Host): readonly string[] {
  return namespace === undefined ? ['ip'] : ['ip', '-n', namespace]
}
