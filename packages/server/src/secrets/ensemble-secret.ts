/**
 * The secret that the members of an ensemble share, and from which they derive session passwords and the signatures of cursors (ADR 103).
 * It does no I/O. A server without a secret proposes one, and then adopts the best that a member reports.
 *
 * 1. A key that has been used for a password or a signature stays accepted, whichever key wins.
 * 2. Passwords that can be computed are accepted for as long as a member may have issued one to a live session.
 * 3. A configured key is never reported, and is the only one while it is required.
 *
 * Compatibility: a session's password is a MAC of its ID. In Apache ZooKeeper, anyone can compute it from the ID.
 */
import { createHmac } from 'node:crypto'
import type { SessionProtection } from '@quorate/cluster/join/session-secret'
import { secretBytesEqual } from '@quorate/protocol/platform/secrets-equal'
import { type SessionId, sessionPassword } from '@quorate/protocol/txn/zxid'
import type { SessionPasswords } from '@quorate/replica/sessions/session-passwords'
import {
  cursorSignatureLength,
  type CursorSigner,
} from '@quorate/replica/change-streams/serving/cursor-signer'
import { type Offer, precedes } from './offer.ts'
import { isKey, type StoredSecret } from './stored-secret.ts'

export interface SecretOptions {
  readonly secret: StoredSecret
  /** From `quorate.sessionSecretFile`. */
  readonly configuredKey: string | undefined
  readonly configuredProtection: SessionProtection | undefined
  /** Whether an earlier release has served streams from this data directory until now. */
  readonly isUpgrade: boolean
  /** A monotonic clock. */
  readonly nowMs: () => number
}

/** What one member tells another. */
export interface SecretReport {
  /** The member's keys, the one in use first. Those that the asker has are replaced by their IDs, and a configured one is left out. */
  readonly keys: readonly string[]
  /** False if the first key is a proposal that no client has got anything from, so that it can be dropped. */
  readonly isInUse: boolean
  readonly generatedAtMs: number
  readonly isProposal: boolean
  readonly protection: SessionProtection
  /** For how much longer the member accepts unsigned cursors. */
  readonly unsignedMs: number
}

/** Long enough for a running stream to reconnect and catch up. */
export const unsignedCursorsMs = 600_000
/** A member of an earlier release that has been down for so long no longer keeps the others from signing. */
const earlierReleaseMs = unsignedCursorsMs / 2
/** Only members that started apart from each other have more than one key. */
export const keysMax = 8
const idPrefix = 'id:'

export class EnsembleSecret {
  /** Called when {@link stored} or {@link keyIds} has changed. */
  changed: () => void = () => {}
  readonly passwords: SessionPasswords = this.#newPasswords()
  readonly cursorSigner: CursorSigner = this.#newCursorSigner()
  readonly #options: SecretOptions
  #secret: StoredSecret
  /** Whether a client has got a password or a signature from the proposed key. */
  #isProposalUsed = false
  #signsFromMs = -Infinity
  #acceptsUnsignedUntilMs = -Infinity
  readonly #earlierUntilMsById = new Map<number, number>()

  constructor(options: SecretOptions) {
    this.#options = options
    this.#secret = { ...options.secret, signsCursors: true }
    if (options.isUpgrade) this.#acceptsUnsignedUntilMs = options.nowMs() + unsignedCursorsMs
  }

  /** Whether the other members have been asked since the proposal was made. Until then, a password of theirs looks wrong. */
  get isSettled(): boolean {
    return this.#secret.isProposal !== true
  }

  get stored(): StoredSecret {
    return this.#secret
  }

  /** The key of new passwords and signatures. */
  get key(): string {
    return this.#options.configuredKey ?? this.#secret.key
  }

  /** The stage in effect. A configured `require` is only `issue` until {@link completeSwitch}. */
  get protection(): SessionProtection {
    const { configuredProtection = this.#secret.protection } = this.#options
    return this.isSwitching ? 'issue' : configuredProtection
  }

  /** Whether secret passwords are to be required, but sessions may still have computed ones. */
  get isSwitching(): boolean {
    const { configuredProtection, configuredKey } = this.#options
    const isWanted = configuredProtection === 'require' && configuredKey === undefined
    return isWanted && issuesComputed(this.#secret.protection)
  }

  /** The IDs of the keys that other members must accept. */
  get keyIds(): readonly string[] {
    return this.#isInUse ? this.#sharedKeys.map(idOf) : []
  }

  /** @param knownIds the asker's {@link keyIds} */
  report(knownIds: readonly string[]): SecretReport {
    return {
      keys: this.#sharedKeys.map((key) => (knownIds.includes(idOf(key)) ? idOf(key) : key)),
      isInUse: this.#isInUse,
      generatedAtMs: this.#secret.generatedAtMs ?? 0,
      isProposal: !this.isSettled,
      protection: this.protection,
      unsignedMs: Math.max(0, Math.floor(this.#acceptsUnsignedUntilMs - this.#options.nowMs())),
    }
  }

  reported(serverId: number, report: SecretReport): void {
    const { nowMs } = this.#options
    this.#earlierUntilMsById.delete(serverId)
    this.#reviewEarlierReleases()
    const untilMs = nowMs() + Math.min(report.unsignedMs, unsignedCursorsMs)
    if (report.unsignedMs > 0)
      this.#acceptsUnsignedUntilMs = Math.max(this.#acceptsUnsignedUntilMs, untilMs)
    this.#takeProtection(report)
    this.#takeKeys(report)
  }

  /** The member runs a release that does not take part. */
  earlierReleaseFound(serverId: number): void {
    const nowMs = this.#options.nowMs()
    this.#earlierUntilMsById.set(serverId, nowMs + earlierReleaseMs)
    this.#reviewEarlierReleases()
    this.#acceptsUnsignedUntilMs = nowMs + unsignedCursorsMs
    this.memberWithoutKeyFound()
  }

  /** A member runs Apache ZooKeeper or an earlier release. It cannot know a key that was generated here, and issues computed passwords. */
  memberWithoutKeyFound(): void {
    if (this.#secret.generatedAtMs !== undefined) this.#follow('off')
  }

  /** Every member that can be reached has reported. */
  settle(): void {
    this.#update({ isProposal: undefined })
  }

  /** Every member has issued secret passwords for as long as a disconnected session can last. */
  completeSwitch(): void {
    this.#update({ protection: 'require' })
  }

  get #isInUse(): boolean {
    return this.isSettled || this.#isProposalUsed
  }

  get #storedKeys(): readonly string[] {
    return [this.#secret.key, ...(this.#secret.otherKeys ?? [])]
  }

  get #sharedKeys(): readonly string[] {
    return this.#options.configuredKey === undefined ? this.#storedKeys : []
  }

  get #acceptedKeys(): readonly string[] {
    const { configuredKey } = this.#options
    if (configuredKey === undefined) return this.#storedKeys
    return this.protection === 'require' ? [configuredKey] : [configuredKey, ...this.#storedKeys]
  }

  /** A proposal yields to a settled member. Otherwise one member that issues computed passwords makes all accept them. */
  #takeProtection({ isProposal, protection }: SecretReport): void {
    if (this.isSettled && isProposal) return
    if (issuesComputed(protection)) this.#follow('off')
    else if (!this.isSettled && !isProposal)
      this.#follow(protection === 'require' ? 'require' : 'off')
  }

  /** An operator who has configured a key or an intermediate stage takes each step by hand. */
  #follow(protection: SessionProtection): void {
    const { configuredKey, configuredProtection = 'require' } = this.#options
    if (configuredKey === undefined && configuredProtection === 'require')
      this.#update({ protection })
  }

  #takeKeys(report: SecretReport): void {
    const ownKeys = this.#sharedKeys
    const keys = report.keys.flatMap((key) =>
      isKeyId(key) ? ownKeys.filter((own) => idOf(own) === key) : key,
    )
    if (ownKeys.length === 0 || keys.length === 0) return
    const { key, generatedAtMs = 0 } = this.#secret
    const own: Offer = { value: key, createdAtMs: generatedAtMs, isProposal: !this.isSettled }
    const { isProposal } = report
    const isBetter = precedes(
      { value: keys[0]!, createdAtMs: report.generatedAtMs, isProposal },
      own,
    )
    const ordered = isBetter
      ? [...keys, ...ownKeys.slice(this.#isInUse ? 0 : 1)]
      : [...ownKeys, ...keys.slice(report.isInUse ? 0 : 1)]
    const [first, ...otherKeys] = [...new Set(ordered)].slice(0, keysMax)
    this.#update({
      key: first!,
      otherKeys: otherKeys.length === 0 ? undefined : otherKeys,
      ...(isBetter && { generatedAtMs: report.generatedAtMs || undefined }),
      ...(isBetter && !isProposal && { isProposal: undefined }),
    })
  }

  #reviewEarlierReleases(): void {
    this.#signsFromMs = Math.max(...this.#earlierUntilMsById.values())
  }

  #update(change: Partial<StoredSecret>): void {
    const next = { ...this.#secret, ...change }
    if (JSON.stringify(next) === JSON.stringify(this.#secret)) return
    this.#secret = next
    this.changed()
  }

  #useKey(): string {
    if (!this.#isInUse) {
      this.#isProposalUsed = true
      this.changed()
    }
    return this.key
  }

  #newPasswords(): SessionPasswords {
    const areSecret = (): boolean => this.protection === 'require'
    const isSettled = (): boolean => this.isSettled
    return {
      get areSecret() {
        return areSecret()
      },
      get areAllKnown() {
        return isSettled()
      },
      issue: (id) =>
        issuesComputed(this.protection) ? sessionPassword(id) : passwordOf(this.#useKey(), id),
      accepts: (id, password) =>
        this.#acceptedKeys.some((key) => secretBytesEqual(password, passwordOf(key, id))) ||
        (!areSecret() && secretBytesEqual(password, sessionPassword(id))),
    }
  }

  #newCursorSigner(): CursorSigner {
    const isSigning = (): boolean => this.#options.nowMs() >= this.#signsFromMs
    const acceptsUnsigned = (): boolean => this.#options.nowMs() < this.#acceptsUnsignedUntilMs
    return {
      get isSigning() {
        return isSigning()
      },
      get acceptsUnsigned() {
        return acceptsUnsigned()
      },
      sign: (bytes) => signatureOf(this.#useKey(), bytes),
      verifies: (bytes, signature) =>
        this.#acceptedKeys.some((key) => secretBytesEqual(signature, signatureOf(key, bytes))),
    }
  }
}

export function issuesComputed(protection: SessionProtection): boolean {
  return protection === 'off' || protection === 'accept'
}

/** Identifies a key without revealing it. */
export function fingerprintOf(key: string): string {
  return macWith(key).update('key id').digest('hex')
}

export function isKeyId(value: unknown): value is string {
  return (
    typeof value === 'string' && value.startsWith(idPrefix) && isKey(value.slice(idPrefix.length))
  )
}

function idOf(key: string): string {
  return idPrefix + fingerprintOf(key)
}

function passwordOf(key: string, id: SessionId): Uint8Array {
  return macWith(key)
    .update(`password ${id.toString(16)}`)
    .digest()
    .subarray(0, 16)
}

function signatureOf(key: string, bytes: Uint8Array): Uint8Array {
  return macWith(key).update('cursor ').update(bytes).digest().subarray(0, cursorSignatureLength)
}

function macWith(key: string): ReturnType<typeof createHmac> {
  return createHmac('sha256', Buffer.from(key, 'hex'))
}
