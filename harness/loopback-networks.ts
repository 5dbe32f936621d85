/**
 * Several networks on the loopback interface, each with an address for every server. Cutting a network drops all packets to and from its
 * addresses. It needs root, ip and nft.
 *
 * Both ends of a connection are in the same network, as on machines with two interfaces, because servers use the peer's address to check
 * whether it is reachable.
 */
import { runChecked, tryCommand } from './run-program.ts'

let createdCount = 0

export class LoopbackNetworks {
  readonly #serial = createdCount++
  readonly #table = `quorate_loopback_${process.pid}_${this.#serial}`
  /** The second byte of the addresses, from 1 to 254. It differs between instances that exist at the same time. */
  readonly #second = 1 + ((process.pid + this.#serial) % 254)

  readonly #count: number

  private constructor(count: number) {
    this.#count = count
  }

  /**
   * @param count the number of networks, which are numbered from 1
   * @throws Error when packets can't be dropped here
   */
  static async create(count: number): Promise<LoopbackNetworks> {
    const networks = new LoopbackNetworks(count)
    for (const route of networks.#routes) await runChecked(['ip', 'route', 'add', ...route])
    const table = `inet ${networks.#table}`
    const lines = [
      `add table ${table}`,
      `add set ${table} cut { type ipv4_addr; flags interval; }`,
      `add chain ${table} in { type filter hook input priority 0; }`,
      `add rule ${table} in ip daddr @cut drop`,
      `add rule ${table} in ip saddr @cut drop`,
    ]
    await runChecked(['nft', lines.join('\n')])
    return networks
  }

  /** The address of a server in a network. */
  address(network: number, server: number): string {
    return `127.${this.#second}.${network}.${server}`
  }

  get #routes(): readonly (readonly string[])[] {
    return Array.from({ length: this.#count }, (_, at) => {
      const subnet = `${this.address(at + 1, 0)}/24`
      const source = this.address(at + 1, 254)
      return ['table', 'local', 'local', subnet, 'dev', 'lo', 'src', source]
    })
  }

  async cut(network: number): Promise<void> {
    await runChecked([
      'nft',
      `add element inet ${this.#table} cut { ${this.address(network, 0)}/24 }`,
    ])
  }

  async heal(): Promise<void> {
    await runChecked(['nft', `flush set inet ${this.#table} cut`])
  }

  dispose(): void {
    for (const route of this.#routes) tryCommand(['ip', 'route', 'del', ...route])
    tryCommand(['nft', `delete table inet ${this.#table}`])
  }
}
