/**
 * A member of a second ensemble on the same network. From time to time it receives the address of a machine that is down, and has
 * that machine's ID. The addresses of its own peers have passed to the other machines, so it dials them with a newer configuration.
 *
 * It never has a quorum, and so costs little. The checkers see only its effect on the first ensemble.
 */
import { ProofGate } from '@quorate/cluster/peer-proof/proof-gate'
import { ProofPolicy } from '@quorate/cluster/peer-proof/proof-policy'
import { EnsembleServer } from '../server/ensemble-server.ts'
import type { SimulatedMemberDriver } from '../server/simulated-member-driver.ts'
import { usPerMs, type World } from '../world.ts'
import type { JoiningServer, ServerPool } from './joining-server.ts'
import type { ClusterParts } from './process-ports.ts'
import { gatePortsOf, linkCredentials } from './simulated-proof.ts'

interface Neighbours extends ServerPool {
  readonly machines: readonly JoiningServer[]
}

const name = 'foreign'

export class ForeignServer extends EnsembleServer {
  readonly #ensemble: Neighbours
  readonly #observed: World
  #membershipText = ''
  #isStopped = false

  constructor({ world, network }: ClusterParts, ensemble: Neighbours) {
    const { scheduler, random, faults } = world
    const unobserved = { scheduler, random, faults, observe() {}, reported() {} }
    super(0, { world: unobserved, network, operator: ensemble }, name)
    this.#ensemble = ensemble
    this.#observed = world
    this.switchOff(true)
    this.#moveLater()
  }

  stop(): void {
    this.#isStopped = true
  }

  protected override boot(): void {
    this.startMember(this.#membershipText, () => {})
  }

  protected override gateOf(driver: SimulatedMemberDriver): ProofGate {
    // A member with server lines has no identity, so only the secret tells it from another ensemble's.
    const sharesSecret = this.#ensemble.autopilot.isBootstrapped && this.random.chance(0.7)
    const policy = new ProofPolicy({
      ...linkCredentials,
      ...(!sharesSecret && { key: name }),
      serverId: this.serverId,
      clusterId: name,
      stored: { isRequired: true, keys: [] },
    })
    return new ProofGate(policy, gatePortsOf(driver, this.host, this.world))
  }

  #moveLater(): void {
    const delayUs = this.random.between(300, 2_000) * usPerMs
    this.world.scheduler.after(delayUs, name, 'looks for a free address', () => this.#move())
  }

  #move(): void {
    this.switchOff(false)
    this.network.reusedAddress = undefined
    if (this.#isStopped) return
    this.#moveLater()
    const down = this.#ensemble.machines.filter(
      (it) => it.isDown && it.storedId !== undefined && it.membership !== undefined,
    )
    if (down.length === 0) return
    const previous = this.random.pick(down)
    this.wipe()
    this.serverId = previous.serverId
    // An ID has no machine until its holder has learned of it.
    const peers = [1, 2, 3, ...previous.membership!.memberById.keys()].filter((id) =>
      this.#ensemble.machines.some(({ host }) => host.name === this.nameOf(id)),
    )
    const lines = [...new Set([this.serverId, ...peers])].map(
      (id) => `server.${id}=${this.nameOf(id)}:${4_000 + id}:${5_000 + id}:participant`,
    )
    this.#membershipText = [...lines, 'version=7fff00000001'].join('\n')
    this.network.reusedAddress = (hostName) =>
      hostName === previous.host.name && previous.isDown ? this.host : undefined
    this.host.note('receives the address of %', previous.host.name)
    this.#observed.reported('OPERATOR reused address')
    this.switchOn()
  }
}
