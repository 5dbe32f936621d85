/** The queries with which a gateway answers outcome queries and recursive deletes. */
import { outcomesResponse } from '@quorate/protocol/client/outcome-records'
import { encode } from '@quorate/protocol/jute/codec'
import { utf8Decode, utf8Encode } from '@quorate/protocol/platform/utf8'
import type { ReplicaOptions } from '@quorate/replica/replica-options'
import { answerOf } from '@quorate/replica/requests/outcome-handler'
import { planStep } from '@quorate/replica/requests/subtree-plan'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import type { Identity } from '@quorate/tree/acl/identity'
import { absent } from '@quorate/tree/store/node-store'
import { refused } from '../../channel/call-codec.ts'
import type { ExtensionQueries, Outcome } from '../../model/commands.ts'
import { isSessionKey, sessionIdOfKey } from '../../rules/control-keys.ts'
import { findNode } from '../../rules/unit-pins.ts'
import type { ServedUnits } from '../served-units.ts'
import { type QueryTable, succeeded } from './query-table.ts'

const notServed = refused('stale', 'This replica does not serve the path.')
const invalidIdentities = refused('invalid', 'Each identity must have a scheme and an ID.')

export function extensionQueries(
  units: ServedUnits,
  options: ReplicaOptions,
): QueryTable<keyof ExtensionQueries> {
  return {
    outcomes: {
      takes: { session: 'string', questions: 'object' },
      run: (args) => findOutcomes(units, args),
    },
    permits: {
      takes: { path: 'string', perms: 'number', identities: 'object' },
      run({ path, perms, identities }) {
        if (!areIdentities(identities)) return invalidIdentities
        if (!units.serves(path)) return notServed
        const node = findNode(units.tree, path)
        const permits = accessOf(units, options, identities)
        return succeeded({ isPermitted: node === absent || permits(node, perms) })
      },
    },
    planDelete: {
      takes: {
        xid: 'number',
        path: 'string',
        version: 'number',
        limit: 'number',
        resumeAt: 'string',
        keepsRoot: 'boolean',
        identities: 'object',
      },
      run: (args) => planDelete(units, options, args),
    },
  }
}

function findOutcomes(
  { tree }: ServedUnits,
  { session, questions }: ExtensionQueries['outcomes']['args'],
): Outcome<'outcomes'> {
  if (!isSessionKey(session) || !isListOf(questions, 'number', ['xid', 'after']))
    return refused('invalid', 'The query needs a session ID, and an xid and a zxid for each write.')
  const id = sessionIdOfKey(session)
  const zxid = tree.lastZxid
  // A log that has not reached `after` has lost transactions, as by a recovery.
  const answers = questions.map(({ xid, after }) =>
    answerOf(xid, after > zxid ? { type: 'unknown' } : tree.outcomes.find(id, xid, after, true)),
  )
  const payload = encode(outcomesResponse, answers)
  return { ...succeeded({ isOpen: tree.timeoutMsBySession.has(id), zxid }), payload }
}

function planDelete(
  units: ServedUnits,
  options: ReplicaOptions,
  { identities, ...step }: ExtensionQueries['planDelete']['args'],
): Outcome<'planDelete'> {
  const { tree, patterns } = units
  if (!areIdentities(identities)) return invalidIdentities
  if (!units.serves(step.path)) return notServed
  const plan = planStep(tree, options, {
    ...step,
    path: utf8Encode(step.path),
    resumeAt: utf8Encode(step.resumeAt),
    permits: accessOf(units, options, identities),
    isElsewhere: patterns.isAboveUnits(step.path)
      ? (node) => !units.serves(tree.znodes.pathText(node))
      : undefined,
  })
  if (!('multi' in plan)) return succeeded(plan)
  const lastPath = utf8Decode(plan.lastPath, 0, plan.lastPath.length)
  return { ...succeeded({ lastPath }), payload: plan.multi }
}

function accessOf(
  { tree }: ServedUnits,
  { skipAcl, anySaslUserId }: ReplicaOptions,
  identities: readonly Identity[],
): (node: number, perms: number) => boolean {
  return (node, perms) => skipAcl || isAllowed(tree.acl(node), perms, identities, anySaslUserId)
}

function areIdentities(identities: readonly Identity[]): boolean {
  return isListOf(identities, 'string', ['scheme', 'id'])
}

/** The arguments of a query arrive as JSON. */
function isListOf(list: unknown, type: string, fields: readonly string[]): boolean {
  const isItem = (item: Record<string, unknown> | null): boolean =>
    fields.every((it) => typeof item?.[it] === type)
  return Array.isArray(list) && list.every(isItem)
}
