/** What a server proves on its links, what it demands of its peers, and what it has learned about them. */
import type { PeerLink } from '@quorate/consensus/engine/peer-link'
import { secretTextsEqual } from '@quorate/protocol/platform/secrets-equal'

export interface ProofCipher {
  /** An unpredictable value of at most 63 letters and digits. */
  nonce(): string
  /** A message authentication code of at most 64 characters. */
  sign(key: string, text: string): string
}

export interface StoredProof {
  readonly isRequired: boolean
  /** The newest first. The others are accepted until every member has that one. */
  readonly keys: readonly string[]
}

export interface ProofPolicyOptions {
  readonly serverId: number
  /** Absent for a shadow and for a member with server lines, which prove only the secret. */
  readonly clusterId?: string | undefined
  /** Derived from the join secret. Default: the stored one. */
  readonly key?: string | undefined
  readonly stored?: StoredProof | undefined
  readonly cipher: ProofCipher
  /** Whether the peer has shown a certificate with which it could join. It then needs no secret. Default: false. */
  readonly isCertified?: (link: PeerLink) => boolean
}

/** For links that check only the ensemble's identity. */
export const publicKey = 'none'
/** Beyond this, the oldest key is dropped. */
const keysMax = 4

export class ProofPolicy {
  readonly options: ProofPolicyOptions
  /** Replaced as a whole, by `ProofWatch`. */
  state: StoredProof
  /** The servers that have proved a key that neither side is replacing. */
  readonly provenIds: Set<number> = new Set()
  /** Whether a link has failed in the way that one with Apache ZooKeeper would. */
  hasMetUnproven = false

  constructor(options: ProofPolicyOptions) {
    const { isRequired = false, keys = [] } = options.stored ?? {}
    const newest = options.key ?? keys[0] ?? publicKey
    this.options = options
    this.state = { isRequired, keys: [...new Set([newest, ...keys])].slice(0, keysMax) }
  }

  /** The keys that are valid on the link. The first `currentCount` are not being replaced. */
  keysFor(link: PeerLink): { readonly keys: readonly string[]; readonly currentCount: number } {
    const { keys } = this.state
    if (this.options.isCertified?.(link) !== true) return { keys, currentCount: 1 }
    return { keys: keys.toSpliced(1, 0, publicKey), currentCount: 2 }
  }

  /** @param bodies those of the handshake so far. Their number keeps a proof from serving for another line. */
  prove(key: string, bodies: readonly string[]): string {
    return this.options.cipher.sign(key, JSON.stringify(['quorate-link', ...bodies]))
  }

  /** The position of the proof that was made with this key, or −1. */
  find(key: string, bodies: readonly string[], proofs: readonly string[]): number {
    const expected = this.prove(key, bodies)
    return proofs.findIndex((proof) => secretTextsEqual(proof, expected))
  }

  isOwnEnsemble(clusterId: string | undefined): boolean {
    const own = this.options.clusterId
    return own === undefined || clusterId === undefined || own === clusterId
  }
}
