/**
 * The latest versions of the access rules on an unpartitioned server. A connection takes the events that it is owed with it when it ends,
 * and its replies may have passed their zxids. These versions show which watches of a reconnecting client that can concern.
 *
 * 1. A client is owed an event only if the rules at the last zxid that it has seen hide it.
 * 2. A version that this server does not know is assumed to hide every event.
 */
import { utf8Encode } from '@quorate/protocol/platform/utf8'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { type AccessPolicy, noPolicy } from '../access/access-policy.ts'
import { accessPath } from '../access/access-rules.ts'
import type { Right } from '../access/grant-tree.ts'
import type { ClientConnection } from '../connection/client-connection.ts'

type WatchTest = (right: Right, bytes: Uint8Array, start: number, end: number) => boolean

const versionCountMax = 16

export class PastRules {
  readonly #tree: Tree
  /** The newest comes first. */
  readonly #versions: { readonly policy: AccessPolicy; readonly zxid: Zxid }[] = []

  constructor(tree: Tree) {
    this.#tree = tree
  }

  /** Call it after each transaction. @returns whether the rules have changed */
  follow(policy: AccessPolicy): boolean {
    const versions = this.#versions
    if (versions[0]?.policy === policy) return false
    versions.unshift({ policy, zxid: versions.length === 0 ? policy.zxid : this.#tree.lastZxid })
    versions.splice(versionCountMax)
    return true
  }

  /** Tests whether a watch was without a grant at this zxid. Undefined if none was. */
  hiddenAt(zxid: Zxid, connection: ClientConnection): WatchTest | undefined {
    const { identities, isSuper, hasLoggedInFirst } = connection
    if (this.#versions.length === 0 || isSuper) return undefined
    // Otherwise a client that always logs in after setWatches would get extra events at each reconnect.
    if (zxid >= this.#versions[0]!.zxid && !hasLoggedInFirst) return undefined
    const policy = this.#policyAt(zxid)
    const subjects = policy?.subjectsOf(identities) ?? []
    if (policy?.rules.revocations.some((it) => subjects.includes(it)) !== false) return () => true
    if (policy.mode !== 'enforce') return undefined
    return (...watch) => policy.grants.find(subjects, ...watch) === undefined
  }

  #policyAt(zxid: Zxid): AccessPolicy | undefined {
    const version = this.#versions.find((it) => it.zxid <= zxid)
    if (version !== undefined) return version.policy
    const { znodes } = this.#tree
    const path = utf8Encode(accessPath)
    const node = znodes.find(path, 0, path.length)
    return node !== absent && zxid < znodes.czxid(node) ? noPolicy : undefined
  }
}
