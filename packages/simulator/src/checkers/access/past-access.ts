import { OpCode } from '@quorate/protocol/client/op-code'
import type { Zxid } from '@quorate/protocol/txn/zxid'
import { accessPath, type AccessRules } from '@quorate/replica/access/access-rules'
import { forgottenPath } from '@quorate/replica/access/forgotten-paths'
import { textOf } from '../../client/operation-codec.ts'
import { isSystemPath, type ModelNode } from '../../history/model-tree.ts'
import type { Observation, PastRead } from '../../history/observation.ts'
import { CommittedCursor, formatZxid } from '../../history/txn-chronicle.ts'
import type { CommittedTree } from '../../history/committed-tree.ts'
import { parentOf } from '../../history/txn-steps.ts'
import { isAtOrBelow } from '../../partitions/model/units.ts'
import { guestName } from '../../workload/guarded.ts'
import { pastPaths } from '../../workload/past.ts'
import type { Checker } from '../checker.ts'
import {
  aclVerdict,
  type Change,
  CommittedChanges,
  describeChange,
  endOfValue,
  type Lanes,
  mayBeForgotten,
  singleLane,
  type Verdict,
} from '../streams/committed-changes.ts'
import { allows, allowsUser, rulesIn } from './access-model.ts'

/** A version of the rules. The access that it opens starts somewhere between the beginning of its edit and its commit. */
interface Edit {
  readonly rules: AccessRules | undefined
  readonly begunZxid: Zxid
  readonly zxid: Zxid
}

/** What the server of a read is known to have applied. */
interface Known {
  readonly changeCount: number
  readonly editCount: number
  readonly forgetCount: number
}

/**
 * A client sees an earlier value or name only if it could have read it then, and can read that path now. The model follows the
 * committed versions of the rules, and ignores the starts that they store. "Now" is any state between the reader's sync and its reply.
 *
 * 1. A value needs the ACLs' consent, and grants that cover its path now and did while the node had that value.
 * 2. A name needs the same of the parent, or of the node's previous state.
 * 3. Nobody sees a value that had been replaced or deleted when a request to forget it began.
 * 4. A retained change is missing, and a cursor or a request is refused, only for those reasons. A stream skips nothing for lack of a grant.
 */
export class PastAccess implements Checker {
  readonly name = 'past-access'
  readonly reads: Checker['reads'] = [
    'applied',
    'invoked',
    'retained',
    'forgetBegun',
    'pastAsked',
    'pastRead',
  ]
  readonly #changes: CommittedChanges
  readonly #txns: CommittedCursor
  readonly #edits: Edit[] = [{ rules: undefined, begunZxid: 0, zxid: 0 }]
  readonly #begunZxidByText = new Map<string, Zxid>()
  readonly #knownByClient = new Map<string, Known>()
  #appliedZxid: Zxid = 0
  /** With partitions, a request to forget begins before its write, when a server is asked for the groups' positions. */
  #forgetBegunZxid: Zxid | undefined
  /** Every server retains the changes after this zxid. */
  #beginZxid: Zxid = 0

  constructor(committed: CommittedTree, lanes: Lanes = singleLane) {
    this.#changes = new CommittedChanges(committed, lanes)
    this.#txns = new CommittedCursor(committed.chronicle)
  }

  observe(it: Observation): string | undefined {
    if (it.type === 'applied' && !it.isReplay)
      this.#appliedZxid = Math.max(this.#appliedZxid, it.zxid)
    // The zxids of different groups are not comparable.
    if (it.type === 'retained' && it.beginZxid > this.#beginZxid)
      this.#beginZxid = this.#changes.lanes === singleLane ? it.beginZxid : Infinity
    if (it.type === 'forgetBegun') this.#forgetBegunZxid = this.#appliedZxid
    if (it.type === 'invoked' && it.operation.type === 'setData') {
      const { path, data } = it.operation
      const begunZxid = path === forgottenPath ? this.#forgetBegunZxid : undefined
      if (isSystemPath(path) && !this.#begunZxidByText.has(data))
        this.#begunZxidByText.set(data, begunZxid ?? this.#appliedZxid)
    }
    if (it.type !== 'pastAsked' && it.type !== 'pastRead') return undefined
    this.#update()
    if (it.type === 'pastAsked')
      return void this.#knownByClient.set(it.client, {
        changeCount: this.#changes.count,
        editCount: this.#edits.length,
        forgetCount: this.#changes.forgets.length,
      })
    const problem = this.#leak(it) ?? this.#loss(it)
    return problem && `${it.client} reads the past of ${it.path} (${it.way}), and ${problem}`
  }

  #update(): void {
    this.#changes.update()
    for (let next = this.#txns.next(); next !== undefined; next = this.#txns.next()) {
      const { body } = next.txn
      if (body.type !== OpCode.setData || body.path !== accessPath) continue
      const text = textOf(body.data)
      this.#edits.push({
        rules: rulesIn(text),
        begunZxid: this.#begunZxidByText.get(text)!,
        zxid: next.zxid,
      })
    }
  }

  #leak(read: PastRead): string | undefined {
    const forgets = this.#changes.forgets.slice(
      0,
      this.#knownByClient.get(read.client)!.forgetCount,
    )
    for (const { path, zxid, aversion, isFull, value } of read.items) {
      const change = this.#changesOf(path).find((it) =>
        aversion === undefined
          ? it.zxid === zxid
          : it.type !== 'deleted' && it.node.mzxid === zxid && it.node.aversion === aversion,
      )
      if (change === undefined) return `sees ${path} at ${formatZxid(zxid)}, where it had no change`
      const state = stateShown(read, change)
      const sees = `sees ${isFull ? 'the value' : 'the name'} in ${describeChange(change)}`
      if (value && value !== state.node.data) return `${sees} as "${value}"`
      const endZxid = (value ? endOfValue(state) : undefined)?.header.zxid ?? Infinity
      if (
        forgets.some(
          (it) => isAtOrBelow(path, it.path) && endZxid <= this.#begunZxidByText.get(it.text)!,
        )
      )
        return `${sees}, which is forgotten`
      const end = isFull && state.type !== 'deleted' ? state.next : change
      const fromZxid = (isFull ? state : change).header.zxid
      if (!this.#hadGrant(read, path, fromZxid, end?.header.zxid ?? Infinity))
        return `${sees}, from before its grant`
      if (!(isFull ? this.#readable(read, state) : this.#named(read, change)).may)
        return `${sees}, against the ACLs`
    }
    return undefined
  }

  #loss(read: PastRead): string | undefined {
    const { way, path, items, error, afterZxid } = read
    const startZxid = Math.max(...this.#starts(read, path))
    const edits = this.#edits.slice(this.#knownByClient.get(read.client)!.editCount - 1)
    const isLoggedIn = edits.every(({ rules }) => allows(rules, read.credentials, []))
    if (error === 'NoAuth' && isLoggedIn && startZxid < Infinity)
      return 'is refused despite its grant'
    const changes = pastPaths
      .filter((it) => (way === 'node' ? it === path : isAtOrBelow(it, path)))
      .flatMap((it) => this.#changesOf(it))
    const due = changes.filter(
      ({ zxid }) => zxid > afterZxid && zxid <= (read.untilZxid ?? Infinity),
    )
    // A server verifies a cursor by the last change at or before it.
    const isRetained = changes.some(({ zxid }) => zxid > this.#beginZxid && zxid <= afterZxid)
    if (
      way === 'stream' &&
      error === 'CursorExpired' &&
      afterZxid < Infinity &&
      isRetained &&
      due.every((it) => it.header.zxid > startZxid)
    )
      return 'its cursor expires without a cause'
    for (const change of due) {
      const { zxid, type } = change
      const item = items.find((it) => it.zxid === zxid && it.aversion === undefined)
      const isPassed = way === 'stream' && zxid <= (items.at(-1)?.zxid ?? 0)
      const isKnown =
        error === undefined && change.ordinal < this.#knownByClient.get(read.client)!.changeCount
      if (!(isPassed || isKnown) || item?.isFull || (way === 'writes' && type === 'deleted'))
        continue
      if (way !== 'stream' && (zxid <= this.#beginZxid || change.header.zxid <= startZxid)) continue
      if (item !== undefined && mayBeForgotten(change)) continue
      if (this.#readable(read, stateShown(read, change)).must)
        return `lacks the value in ${describeChange(change)} without a cause`
      if (item === undefined && way !== 'writes' && this.#named(read, change).must)
        return `lacks ${describeChange(change)} without a cause`
    }
    return undefined
  }

  /** Whether the reader may have a grant now, and may have had one between the two zxids. */
  #hadGrant({ client }: PastRead, path: string, fromZxid: Zxid, endZxid: Zxid): boolean {
    if (client !== guestName) return true
    // Before the user existed, the guest could read what needed no login, but is not owed that.
    const opens = ({ rules }: Edit): boolean =>
      allowsUser(rules, guestName, [{ path }]) || allows(rules, undefined, [{ path }])
    const now = this.#edits.slice(this.#knownByClient.get(client)!.editCount - 1)
    // A later grant does not open the time before the first rules, if those shut the guest out.
    const isLater = now.every(({ rules }) => rules?.mode === 'enforce') && !opens(this.#edits[1]!)
    const edits = this.#edits.slice(isLater ? 1 : 0)
    return (
      now.some(opens) &&
      edits.some(
        (it, at) =>
          it.begunZxid < endZxid && (edits[at + 1]?.zxid ?? Infinity) > fromZxid && opens(it),
      )
    )
  }

  /** When the reader's access began, under each version of the rules that its server may have had. Infinite without access. */
  #starts({ client }: PastRead, path: string): readonly Zxid[] {
    if (client !== guestName) return [0]
    let start = Infinity
    const starts = this.#edits.map(
      ({ rules, zxid }) =>
        (start = allowsUser(rules, guestName, [{ path }]) ? Math.min(start, zxid) : Infinity),
    )
    return starts.slice(this.#knownByClient.get(client)!.editCount - 1)
  }

  #readable({ client }: PastRead, state: Change): Verdict {
    const isClosed = (node: ModelNode): boolean => client === guestName && node.barsGuest === true
    return aclVerdict(state, this.#knownByClient.get(client)!.changeCount, isClosed)
  }

  #named(read: PastRead, change: Change): Verdict {
    const { type, path, ordinal, previous } = change
    // A reader that may have a copy must learn to drop it.
    const endsCopy = (type === 'acl' || type === 'deleted') && !previous!.node.barsGuest
    if (endsCopy && (read.way === 'stream' || read.way === 'node')) return { may: true, must: true }
    const { changeCount } = this.#knownByClient.get(read.client)!
    const parents = this.#changesOf(parentOf(path))
    const then = parents.find((it) => it.ordinal < ordinal)
    if (then === undefined || read.client !== guestName) return { may: true, must: true }
    const parent = this.#readable(read, then)
    const listsNow = parents.some(
      (it) => (it.next?.ordinal ?? Infinity) >= changeCount && !it.node.barsGuest,
    )
    const isListed = (type === 'created' || type === 'deleted') && !then.node.barsGuest
    return {
      may: this.#readable(read, change).may || ((isListed || endsCopy) && (listsNow || parent.may)),
      must: isListed && parent.must,
    }
  }

  /** Newest first. */
  #changesOf(path: string): readonly Change[] {
    const changes: Change[] = []
    for (let at = this.#changes.lastOf(path); at !== undefined; at = at.previous) changes.push(at)
    return changes
  }
}

/** The pages for an undo show the state before each change. */
function stateShown({ way }: PastRead, change: Change): Change {
  return (way === 'subtree' || way === 'wanted') && change.type !== 'created'
    ? change.previous!
    : change
}
