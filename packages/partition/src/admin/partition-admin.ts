/**
 * Answers `OpCode.partitionAdmin` on any server. Listing needs the READ permission on the nodes above the units. A move needs ADMIN on
 * them, or a superuser if the settings require one.
 */
import { Perms } from '@quorate/protocol/client/acl'
import { ErrorCode } from '@quorate/protocol/client/error-code'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import type { AccessPolicy } from '@quorate/replica/access/access-policy'
import { Right } from '@quorate/replica/access/grant-tree'
import { mayReadHistory } from '@quorate/replica/change-streams/serving/past-guard'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { type Identity, isSuper } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import { quotedUnit } from '../balancer/decisions/step.ts'
import { Survey } from '../balancer/survey.ts'
import type { AdminHandler } from '../gateway/gateway-parts.ts'
import { whyLessDurable } from '../health/ensemble-health.ts'
import type { Refusal } from '../model/commands.ts'
import { type GroupId, rootGroup } from '../model/records.ts'
import type { PartitionSettings } from '../model/settings.ts'
import type { GroupAccess } from '../ports/group-access.ts'
import { findNode } from '../rules/unit-pins.ts'
import type { AdminCall, AdminErrorCode, AdminReply, UnitPlace } from './admin-messages.ts'
import { overviewOf, placeOf, unitPageOf } from './listings.ts'
import { LoadProbe } from './load-probe.ts'
import { parseAdminCall } from './parse-admin-call.ts'

/** How long a unit stays where an operator has put it. */
const manualCooldownMs = 3_600_000

export interface AdminParts extends GroupAccess {
  readonly settings: PartitionSettings
  /** The root group's tree and settings, for the ACLs above the units. */
  readonly tree: () => Tree
  readonly options: Pick<ReplicaOptions, 'skipAcl' | 'anySaslUserId' | 'allowsAnonymousHistory'>
  readonly accessPolicy: () => AccessPolicy
}

const unavailable = failure('PARTITION_UNAVAILABLE', 'The root group has no leader. Try again.')

export function partitionAdmin(parts: AdminParts): AdminHandler {
  const admin = new PartitionAdmin(parts)
  return ({ text, identities }, reply) => void admin.answer(text, identities).then(reply)
}

class PartitionAdmin {
  readonly #parts: AdminParts
  readonly #survey: Survey
  readonly #probe: LoadProbe

  constructor(parts: AdminParts) {
    this.#parts = parts
    this.#survey = new Survey(parts)
    this.#probe = new LoadProbe(parts)
  }

  async answer(text: string, identities: readonly Identity[]): Promise<string | number> {
    const call = parseAdminCall(text)
    if (typeof call === 'string') return JSON.stringify(failure('PARTITION_REQUEST_INVALID', call))
    // A client that may begin a move may also follow it.
    const perms = {
      overview: Perms.read,
      units: Perms.read,
      unit: Perms.read | Perms.admin,
      move: Perms.admin,
    }
    const { patterns, requiresAdministrator = false } = this.#parts.settings
    const isChange = (perms[call.type] & Perms.read) === 0
    if (isChange && requiresAdministrator && !isSuper(identities)) return ErrorCode.NoAuth
    const guards =
      'unit' in call
        ? ancestorsOf(patterns.unitOf(call.unit) ?? '/')
        : patterns.texts.flatMap((each) => ancestorsOf(each.split('*', 1)[0]!))
    if (!guards.every((path) => this.#permits(path, perms[call.type], identities)))
      return ErrorCode.NoAuth
    return JSON.stringify(await this.#execute(call, identities))
  }

  /** If a pattern has several wildcards, the nodes above a unit differ from unit to unit. */
  #listable(identities: readonly Identity[]): (unit: string) => boolean {
    const verdictByParent = new Map<string, boolean>()
    const policy = isSuper(identities) ? undefined : this.#parts.accessPolicy()
    const seesPast = mayReadHistory(this.#parts.options, identities)
    return (unit) => {
      // The record of a deleted unit stays for a while.
      if (!seesPast && findNode(this.#parts.tree(), unit) === absent) return false
      if (policy?.mode === 'enforce' && !policy.allows(identities, Right.read, unit)) return false
      const parent = unit.slice(0, unit.lastIndexOf('/'))
      const verdict =
        verdictByParent.get(parent) ??
        ancestorsOf(unit).every((path) => this.#permits(path, Perms.read, identities))
      verdictByParent.set(parent, verdict)
      return verdict
    }
  }

  #permits(path: string, perms: number, identities: readonly Identity[]): boolean {
    const { skipAcl, anySaslUserId } = this.#parts.options
    const tree = this.#parts.tree()
    const node = findNode(tree, path)
    return skipAcl || node === absent || isAllowed(tree.acl(node), perms, identities, anySaslUserId)
  }

  async #execute(call: AdminCall, identities: readonly Identity[]): Promise<AdminReply> {
    const { environment, placement, settings } = this.#parts
    if (call.type === 'overview' || call.type === 'units') {
      const reading = await this.#probe.read()
      const listed = {
        placement,
        reading,
        wallMs: environment.wallMs(),
        mayList: this.#listable(identities),
        showsOnlyPlaces: !mayReadHistory(this.#parts.options, identities),
      }
      return {
        result: call.type === 'units' ? unitPageOf(call, listed) : overviewOf(settings, listed),
      }
    }
    const problem = this.#unitProblem(call.unit)
    if (problem !== undefined) return failure('PARTITION_NOT_A_UNIT', problem)
    if (!(await this.#catchUp())) return unavailable
    return call.type === 'move'
      ? this.#move(call.unit, call.to)
      : { result: this.#placeOf(call.unit) }
  }

  #unitProblem(path: string): string | undefined {
    const { patterns } = this.#parts.settings
    const unit = patterns.unitOf(path)
    if (unit === path) return undefined
    return unit === undefined
      ? `${quotedUnit(path)} is not a unit. Units match ${patterns.texts.join(' or ')}.`
      : `${quotedUnit(path)} lies inside the unit ${quotedUnit(unit)}. Only a whole unit can move.`
  }

  async #move(unit: string, to: GroupId): Promise<AdminReply> {
    const { environment, placement } = this.#parts
    const ids = [rootGroup, ...placement.groups.map(({ id }) => id)]
    if (!ids.includes(to))
      return failure(
        'PARTITION_NO_GROUP',
        `There is no group ${to}. The groups are ${ids.join(', ')}.`,
      )
    const before = this.#placeOf(unit)
    const isOnItsWay = before.move?.to === to && before.move.phase !== 'aborted'
    const isNew = before.group !== to && !isOnItsWay
    const obstacle = isNew ? await this.#whyLessDurable({ from: before.group, to }) : undefined
    if (obstacle !== undefined) return failure('PARTITION_BUSY', obstacle)
    const args = { unit, to, reason: 'An operator asked for it.', restMs: manualCooldownMs }
    const outcome = await this.#survey.call(rootGroup, 'beginMove', args)
    if (!outcome.ok) return refusalOf(outcome.refusal, outcome.message)
    if (isNew) {
      const reason = `An operator is moving ${quotedUnit(unit)} from group ${before.group} to group ${to}.`
      const decision = {
        atMs: environment.wallMs(),
        action: 'move-unit',
        group: before.group,
        reason,
      } as const
      await this.#survey.call(rootGroup, 'recordDecision', { decision })
    }
    return (await this.#catchUp()) ? { result: this.#placeOf(unit) } : unavailable
  }

  /** This only spares the operator a move that would be aborted. The mover checks again. */
  async #whyLessDurable(move: { from: GroupId; to: GroupId }): Promise<string | undefined> {
    const root = await this.#survey.call(rootGroup, 'status', {})
    if (!root.ok) return undefined
    const outcome = await this.#survey.call(rootGroup, 'health', {}, root.value.leaderId)
    return outcome.ok ? whyLessDurable(outcome.value, move) : undefined
  }

  #placeOf(unit: string): UnitPlace {
    const { environment, placement } = this.#parts
    return placeOf(unit, { placement, wallMs: environment.wallMs() })
  }

  /** @returns whether the placement map is current */
  #catchUp(): Promise<boolean> {
    return new Promise((resolve) => this.#parts.groups.barrier(rootGroup, resolve))
  }
}

/** The paths above a unit or a pattern, starting with `/`. */
function ancestorsOf(path: string): string[] {
  const names = path.split('/')
  return names.slice(1).map((_name, i) => names.slice(0, i + 1).join('/') || '/')
}

function refusalOf(refusal: Refusal, message: string): AdminReply {
  if (refusal === 'unavailable') return unavailable
  return failure(refusal === 'invalid' ? 'PARTITION_MOVE_REFUSED' : 'PARTITION_BUSY', message)
}

function failure(code: AdminErrorCode, message: string): AdminReply {
  return { error: { code, message } }
}
