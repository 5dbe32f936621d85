/**
 * Decides when a member requires the proof on its links, and stores the decision (ADR 65).
 *
 * 1. The proof becomes required, and earlier keys are dropped, when every member has proved the newest key.
 * 2. A link without a proof never lifts the requirement. It only makes this member check whether the operator has done so.
 */
import type { DialListener } from '@quorate/consensus/engine/peer-link'
import type { LogSink } from '@quorate/protocol/log-codes/log-sink'
import type { MemberServicePorts } from '../join/member-service.ts'
import { ProofGate, type ProofGatePorts } from './proof-gate.ts'
import { type ProofPolicy, publicKey, type StoredProof } from './proof-policy.ts'

/** Neither method rejects. */
export interface ProofStore {
  /** Resolves with whether the state is durable. */
  save(state: StoredProof): Promise<boolean>
  /** Whether the operator has removed what was saved. */
  isRemoved(): Promise<boolean>
}

interface LinkPorts extends ProofGatePorts {
  /** Dials a member through the gate. */
  dial(serverId: number, listener: DialListener): void
}

const intervalMs = 250
const callIntervalMsMax = 30_000
/** Any peer can cause a review, so the next one waits longer. */
const reviewIntervalMs = 1_000

const hangUp: DialListener = {
  opened(link) {
    link.close()
    return { received() {}, drained() {}, closed() {} }
  },
  failed() {},
}

export class ProofWatch {
  readonly #policy: ProofPolicy
  readonly #store: ProofStore
  readonly #log: LogSink
  #links: (LinkPorts & { readonly gate: ProofGate }) | undefined
  #saved: StoredProof | undefined
  #nextCall = { atMs: 0, delayMs: intervalMs }

  constructor(policy: ProofPolicy, store: ProofStore, log: LogSink) {
    this.#policy = policy
    this.#store = store
    this.#log = log
    if (policy.options.stored?.keys[0] === policy.state.keys[0]) this.#saved = policy.state
  }

  get isRequired(): boolean {
    return this.#policy.state.isRequired
  }

  /** False also if a peer only has to name the ensemble. */
  get isSecretRequired(): boolean {
    return this.isRequired && !this.#policy.state.keys.includes(publicKey)
  }

  /** Creates the gate of the server that runs now. A full disk replaces the server within one process. */
  openGate(ports: LinkPorts): ProofGate {
    this.#links = { ...ports, gate: new ProofGate(this.#policy, ports) }
    return this.#links.gate
  }

  /** Runs until the caller is closed. */
  async run(ports: MemberServicePorts): Promise<void> {
    const policy = this.#policy
    const { caller } = ports
    while (!caller.isClosed) {
      const isReviewDue = policy.hasMetUnproven && this.isRequired
      policy.hasMetUnproven = false
      const reason = isReviewDue ? await this.#reasonToLift(ports) : undefined
      if (caller.isClosed) return
      if (reason === undefined) this.#tighten(ports)
      else this.#lift(reason)
      const { state } = policy
      if (state !== this.#saved && (await this.#store.save(state))) this.#stored(state)
      await caller.pause(isReviewDue ? reviewIntervalMs : intervalMs)
    }
  }

  #tighten(ports: MemberServicePorts): void {
    const { provenIds, state, options } = this.#policy
    const { memberById } = ports.membership()
    const links = this.#links
    for (const id of provenIds) if (!memberById.has(id)) provenIds.delete(id)
    // Only a serving member knows the current configuration.
    if (isStrict(state) || links === undefined || !ports.isServing()) return
    if (!state.isRequired && this.#admitsApache(ports)) return
    const missing = [...memberById.keys()].filter(
      (id) => id !== options.serverId && !provenIds.has(id),
    )
    const nowMs = ports.caller.clock.nowMs()
    if (missing.length === 0) {
      this.#policy.state = { isRequired: true, keys: state.keys.slice(0, 1) }
      links.clock.after(0, () => links.gate.closeWeakLinks())
    } else if (nowMs >= this.#nextCall.atMs) {
      // Some members, such as two observers, never dial each other otherwise.
      const delayMs = Math.min(2 * this.#nextCall.delayMs, callIntervalMsMax)
      this.#nextCall = { atMs: nowMs + delayMs, delayMs }
      for (const id of missing) links.clock.after(0, () => links.dial(id, hangUp))
    }
  }

  /** Whether all members have server lines, and grants do not keep Apache ZooKeeper out. */
  #admitsApache(ports: MemberServicePorts): boolean {
    if (this.#policy.options.clusterId !== undefined || ports.enforcesGrants()) return false
    return (
      ports
        .agent()
        ?.registry()
        ?.members.some(({ uuid }) => uuid !== undefined) !== true
    )
  }

  async #reasonToLift(ports: MemberServicePorts): Promise<string | undefined> {
    const policy = this.#policy
    if (ports.isServing() && ports.agent()?.registry() !== undefined && this.#admitsApache(ports))
      return 'all members have server lines, and grants are not enforced'
    if (this.#saved === policy.state && (await this.#store.isRemoved()))
      return 'peer-proof.json was removed'
    return undefined
  }

  #lift(reason: string): void {
    this.#policy.state = { ...this.#policy.state, isRequired: false }
    this.#policy.provenIds.clear()
    this.#nextCall = { atMs: 0, delayMs: intervalMs }
    const message = `The peer ports now admit servers that do not prove that they belong to this ensemble, because ${reason}.`
    this.#log.write({ level: 'warn', code: 'PEER_PROOF_LIFTED', message })
  }

  #stored(state: StoredProof): void {
    this.#saved = state
    const message = 'Every member has proved the current credential. The peer ports now require it.'
    if (isStrict(state)) this.#log.write({ level: 'info', code: 'PEER_PROOF_REQUIRED', message })
  }
}

function isStrict({ isRequired, keys }: StoredProof): boolean {
  return isRequired && keys.length === 1
}
