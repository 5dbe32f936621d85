/**
 * Plans the transactions that make the groups of a stopped ensemble agree again, after some have lost their latest transactions.
 * Once they are applied:
 *
 * 1. Every unit is active in exactly one group, which the root group records as its owner. No move is in progress.
 * 2. The root group has the top node of every unit, and a record of exactly the groups that exist.
 * 3. A session is closing if it may have lost writes in a data group, or if the root group has forgotten it. The controller then deletes
 *    its ephemerals in every group.
 * 4. A group that gets these transactions continues above every position that any group can have reached.
 * 5. No checkpoint is left, so every restored watch fires.
 *
 * No usable copy is deleted here; the controller sweeps the released ones. So planning again after only some groups have got their
 * transactions chooses the same owners.
 */
import { OpCode } from '@quorate/protocol/client/op-code'
import { assertInvariant } from '@quorate/protocol/platform/invariant'
import type { TxnBody } from '@quorate/protocol/txn/txn-records'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'
import { absent, rootNode } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { SessionKey } from '../model/commands.ts'
import {
  type CopyRecord,
  type GroupId,
  type GroupRecord,
  isServed,
  rootGroup,
} from '../model/records.ts'
import { groupCountMax } from '../model/settings.ts'
import { newSession } from '../rules/commands/session-commands.ts'
import {
  checkpointPrefix,
  copyKey,
  copyOf,
  copyPrefix,
  groupKey,
  type Key,
  layoutKey,
  sessionIdOfKey,
  sessionKey,
  sessionPrefix,
  stored,
  unitKey,
} from '../rules/control-keys.ts'
import { TreePlacement } from '../rules/tree-placement.ts'
import { findNode } from '../rules/unit-pins.ts'
import type { GroupOutline } from './group-outline.ts'
import { chooseOwner, isUsable, type UnitOwner, unrecordedRootCopy } from './unit-owner.ts'

export interface SurvivingGroup {
  /** Of its best history. */
  readonly outline: GroupOutline
  readonly lastZxid: Zxid
  /** The zxid of its first repair. It is later than any that the group can have used. */
  readonly nextZxid: Zxid
  readonly hasLostMajority: boolean
  /** The servers of its configuration after the recovery. */
  readonly members: readonly number[]
}

export interface UnitRepair extends UnitOwner {
  readonly unit: string
  /** The owner that the root group had recorded. */
  readonly recordedGroup: GroupId
}

export interface RepairPlan {
  /** For every surviving group. Those of a group that is not among `changedGroups` only raise its position, and are optional. */
  readonly transactionsByGroup: ReadonlyMap<GroupId, readonly TxnBody[]>
  readonly changedGroups: ReadonlySet<GroupId>
  /** The units after the repairs, sorted. */
  readonly unitsByGroup: ReadonlyMap<GroupId, readonly string[]>
  readonly repairedUnits: readonly UnitRepair[]
  /** Whether a unit that is not moving is served by another group than its owner, or not by its owner. Only lost writes cause that. */
  readonly hasConflict: boolean
  /** The ancestors of units that the root group had lost. Each gets no data, and the ACL of its parent. */
  readonly createdParents: readonly string[]
  readonly endedSessionCount: number
  /** The position from which the groups continue. */
  readonly position: Zxid
}

/** A key can hold a unit's path, so this keeps a transaction below 1 MB. */
const changesPerTransactionMax = 200
const wholeUnit = 0x7fff_ffff

/**
 * @param groups includes the root group, whose layout must exist. A recorded group that is missing here is removed.
 * @param zxidMargin how far a group may have advanced beyond what the survivors know of it
 */
export function planRepairs(
  groups: ReadonlyMap<GroupId, SurvivingGroup>,
  zxidMargin: number,
): RepairPlan {
  return new RepairPlanner(groups, zxidMargin).plan()
}

class RepairPlanner {
  readonly #groups: ReadonlyMap<GroupId, SurvivingGroup>
  readonly #root: SurvivingGroup
  readonly #tree: Tree
  readonly #placement: TreePlacement
  readonly #position: Zxid
  readonly #changesByGroup = new Map<GroupId, Map<string, unknown>>()
  /** The root group's transactions on nodes. */
  readonly #nodeChanges: TxnBody[] = []
  readonly #createdPaths = new Set<string>()
  #hasConflict = false

  constructor(groups: ReadonlyMap<GroupId, SurvivingGroup>, zxidMargin: number) {
    this.#groups = groups
    this.#root = groups.get(rootGroup)!
    this.#tree = this.#root.outline.tree
    this.#placement = new TreePlacement({ tree: () => this.#tree })
    // Only a checkpoint shows the position of a group that has no survivor.
    const sampled = Object.values(this.#placement.checkpoints.at(-1)?.positions ?? {})
    this.#position = Math.max(
      ...sampled.map((position) => position + zxidMargin),
      ...[...groups.values()].map(
        ({ nextZxid, outline }) => nextZxid + outline.tree.control.zxidOffset,
      ),
    )
  }

  plan(): RepairPlan {
    const ids = [...this.#groups.keys()]
    const unitsByGroup = new Map(ids.map((id): [GroupId, string[]] => [id, []]))
    const repairedUnits: UnitRepair[] = []
    for (const unit of this.#units()) {
      const { isRepaired, ...repair } = this.#settleUnit(unit)
      if (repair.group === rootGroup && findNode(this.#tree, unit) === absent) continue
      unitsByGroup.get(repair.group)!.push(unit)
      if (isRepaired) repairedUnits.push(repair)
    }
    this.#recordGroups()
    const endedSessionCount = this.#endSessions()
    for (const [key] of this.#tree.control.entries(checkpointPrefix))
      this.#set(rootGroup, key, undefined)
    const { patterns } = this.#root.outline
    return {
      transactionsByGroup: new Map(ids.map((id) => [id, this.#transactionsOf(id)])),
      changedGroups: new Set([rootGroup, ...this.#changesByGroup.keys()]),
      unitsByGroup,
      repairedUnits,
      hasConflict: this.#hasConflict,
      createdParents: [...this.#createdPaths].filter((path) => patterns.isAboveUnits(path)),
      endedSessionCount,
      position: this.#position,
    }
  }

  /** Every unit that any group knows. */
  #units(): readonly string[] {
    const { znodes } = this.#tree
    const { patterns } = this.#root.outline
    const units = new Set(this.#placement.units.keys())
    for (const node of znodes.descendants(rootNode)) {
      const unit = patterns.unitOf(znodes.pathText(node))
      if (unit !== undefined) units.add(unit)
    }
    for (const { outline } of this.#groups.values())
      for (const [key] of outline.tree.control.entries(copyPrefix))
        units.add(key.slice(copyPrefix.length))
    return [...units].toSorted()
  }

  #settleUnit(unit: string): UnitRepair & { readonly isRepaired: boolean } {
    const record = this.#placement.units.get(unit)
    const recordedGroup = record?.group ?? rootGroup
    const attempt = this.#root.nextZxid
    const copyByGroup = new Map([[rootGroup, unrecordedRootCopy(record, this.#root.lastZxid)]])
    for (const [id, { outline }] of this.#groups) {
      const copy = copyOf(outline.tree, unit)
      if (copy !== undefined) copyByGroup.set(id, copy)
    }
    const owner = chooseOwner(copyByGroup)
    let isRepaired = record?.move !== undefined || recordedGroup !== owner.group
    for (const [id, copy] of copyByGroup) {
      const isSettled = id === owner.group ? copy.state === 'active' : !isUsable(copy)
      if (isSettled) continue
      // The controller sweeps a released copy that has no destination.
      const next: CopyRecord = { state: id === owner.group ? 'active' : 'released', attempt }
      this.#set(id, copyKey(unit), next)
      isRepaired = true
      // An abandoned move can leave a sealed copy for a while.
      this.#hasConflict ||=
        record?.move === undefined && (id === owner.group || isServed(copy.state))
    }
    if (isRepaired) this.#set(rootGroup, unitKey(unit), { group: owner.group, changedAt: attempt })
    if (owner.group !== rootGroup) this.#createStub(unit)
    if (owner.copy === 'none')
      this.#nodeChanges.push({
        ...this.#emptyTransaction(rootGroup),
        unit,
        purgeCount: wholeUnit,
        keepsTop: true,
      })
    return { unit, recordedGroup, ...owner, isRepaired }
  }

  /** Creates the unit's top node and its ancestors in the root group, if their creation was lost. */
  #createStub(unit: string): void {
    const tree = this.#tree
    let acl = tree.acl(rootNode)
    let path = ''
    for (const name of unit.split('/').slice(1)) {
      path += `/${name}`
      const node = findNode(tree, path)
      // An ephemeral is an earlier node of that name, and would take the unit with it.
      if (node !== absent && tree.ownerKind(node) !== 'session') acl = tree.acl(node)
      else if (!this.#createdPaths.has(path)) {
        this.#createdPaths.add(path)
        if (node !== absent) this.#nodeChanges.push({ type: OpCode.delete, path })
        const fields = { data: null, acl, ephemeral: false, parentCVersion: -1 }
        this.#nodeChanges.push({ type: OpCode.create, path, ...fields })
      }
    }
  }

  #recordGroups(): void {
    const { layout, groups: records } = this.#placement
    assertInvariant(layout !== undefined, 'only a partitioned tree is repaired')
    for (const { id } of records)
      if (!this.#groups.has(id)) this.#set(rootGroup, groupKey(id), undefined)
    for (const [id, { members }] of this.#groups) {
      if (id === rootGroup || !this.#isAffected(id)) continue
      const record: GroupRecord = { id, founders: [], hosts: members.toSorted((a, b) => a - b) }
      const isRetiring = records.find((each) => each.id === id)?.isRetiring === true
      this.#set(rootGroup, groupKey(id), isRetiring ? { ...record, isRetiring } : record)
    }
    if (!this.#root.hasLostMajority) return
    // The lost servers may store groups that no survivor knows. Their numbers must not be reused.
    const nextGroupId = Math.max(layout.nextGroupId, ...this.#groups.keys()) + groupCountMax
    this.#set(rootGroup, layoutKey, { ...layout, nextGroupId })
  }

  /** Whether a data group and the root group may disagree about what the other has logged. */
  #isAffected(id: GroupId): boolean {
    return this.#root.hasLostMajority || this.#groups.get(id)?.hasLostMajority !== false
  }

  /** @returns the number of open sessions that end */
  #endSessions(): number {
    const tree = this.#tree
    const groupsBySession = new Map<SessionKey, Set<GroupId>>()
    const add = (session: SessionKey, ids: readonly GroupId[]): void => {
      const known = groupsBySession.get(session) ?? []
      groupsBySession.set(session, new Set([...known, ...ids.filter((id) => id !== rootGroup)]))
    }
    const recorded = new Set(this.#placement.groups.map(({ id }) => id))
    for (const [key] of tree.control.entries(sessionPrefix)) {
      const session = key.slice(sessionPrefix.length)
      const { groups } = stored(tree, sessionKey(session))!
      add(
        session,
        groups.filter((id) => recorded.has(id)),
      )
    }
    for (const [id, { outline }] of this.#groups)
      for (const session of outline.sessions) add(session, [id])
    let endedCount = 0
    for (const [session, ids] of groupsBySession) {
      const { generation, closingAt } = stored(tree, sessionKey(session)) ?? newSession
      const isOpen = closingAt === undefined && tree.timeoutMsBySession.has(sessionIdOfKey(session))
      if (isOpen && ![...ids].some((id) => this.#isAffected(id))) continue
      if (isOpen) endedCount++
      const groups = [...ids].filter((id) => this.#groups.has(id))
      this.#set(rootGroup, sessionKey(session), {
        generation,
        groups,
        closingAt: this.#root.nextZxid,
      })
    }
    return endedCount
  }

  #set<Value>(group: GroupId, key: Key<Value>, value: NoInfer<Value> | undefined): void {
    const changes = this.#changesByGroup.get(group) ?? new Map<string, unknown>()
    this.#changesByGroup.set(group, changes.set(key, value))
  }

  #transactionsOf(group: GroupId): readonly TxnBody[] {
    const empty = this.#emptyTransaction(group)
    const changes = Array.from(this.#changesByGroup.get(group) ?? [], ([key, value]) => ({
      key,
      json: value === undefined ? null : JSON.stringify(value),
    }))
    // The first one raises the position. A unit's nodes must be in place before its record says that it is served.
    const transactions = [empty, ...(group === rootGroup ? this.#nodeChanges : [])]
    for (let at = 0; at < changes.length; at += changesPerTransactionMax)
      transactions.push({ ...empty, changes: changes.slice(at, at + changesPerTransactionMax) })
    return transactions
  }

  #emptyTransaction(group: GroupId): Extract<TxnBody, { type: typeof OpCode.partition }> {
    return {
      type: OpCode.partition,
      changes: [],
      zxidOffset: this.#position - this.#groups.get(group)!.nextZxid,
      cleanUp: 0n as SessionId,
      unit: '',
      page: null,
      purgeCount: 0,
      keepsTop: false,
      result: 'null',
    }
  }
}
