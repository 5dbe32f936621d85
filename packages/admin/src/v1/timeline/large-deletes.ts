/** Joins the runs of deletes of all groups into events. A user sees a run only if it could have found and read each of its nodes. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Acl, Perms } from '@quorate/protocol/client/acl'
import { formatZxid } from '@quorate/protocol/txn/zxid'
import { isBeforeGrant, pastBoundsOf } from '@quorate/replica/access/past-bounds'
import { deleteGapMs, type DeleteRun } from '@quorate/replica/change-journal/delete-runs'
import { isAllowed } from '@quorate/tree/acl/acl-check'
import { absent } from '@quorate/tree/store/node-store'
import type { Tree } from '@quorate/tree/tree'
import type { Credentials } from '../../access/credentials.ts'
import { isGranted } from '../../access/grants.ts'
import type { AdminContext } from '../../admin-context.ts'
import type { LargeDelete } from '../contract/timeline.ts'
import { intervalMs } from '../ensemble/member-poll.ts'

const countMin = 100
const waitMsMax = 500

export class LargeDeletes {
  readonly #context: AdminContext
  readonly #runsByGroup = new Map<number, readonly DeleteRun[]>()
  #askedAtMs = -Infinity
  #asking: Promise<unknown> | undefined

  constructor(context: AdminContext) {
    this.#context = context
  }

  async refresh(): Promise<unknown> {
    const { partitions, inspection } = this.#context.requireParts().core
    const journal = inspection.replica.changeJournal
    this.#runsByGroup.set(0, journal?.deleteRuns() ?? [])
    if (!partitions || !journal || performance.now() - this.#askedAtMs < intervalMs)
      return this.#asking
    this.#askedAtMs = performance.now()
    const { groups, placement } = partitions.node
    const ask = (id: number, done: () => void): unknown =>
      groups.call(
        id,
        'changePosition',
        { path: '/', withDeletes: true },
        (outcome) => {
          if (outcome.ok) this.#runsByGroup.set(id, outcome.value.deletes ?? [])
          done()
        },
        { isUnordered: true },
      )
    const answers = placement.groups.map(
      ({ id }) => new Promise<void>((resolve) => partitions.enter(() => ask(id, resolve))),
    )
    return (this.#asking = Promise.race([
      Promise.all(answers),
      delay(waitMsMax, 0, { ref: false }),
    ]))
  }

  shownTo(user: Credentials): LargeDelete[] {
    const { skipAcl, clientSasl } = this.#context.config
    const { tree, inspection } = this.#context.requireParts().core.inspection.replica
    const allows = (acls: DeleteRun['acls'], perms: number): boolean =>
      user.isAdministrator ||
      skipAcl ||
      acls?.every((acl) => isAllowed(acl, perms, user.identities, clientSasl.anyUserId)) === true
    const policy = user.isAdministrator ? undefined : inspection.access.policy
    const hadGrant = ({ path, sample }: DeleteRun, group: number): boolean =>
      !isBeforeGrant(pastBoundsOf(policy, user.identities, path, group), sample!, path)
    const runs = [...this.#runsByGroup]
      .flatMap(([group, all]) => all.filter((run) => hadGrant(run, group)))
      .filter(
        ({ path, acls, ancestorAcls }) =>
          isGranted(this.#context, user, path) &&
          allows(acls?.concat(ancestorAcls, aclsAbove(tree, path)), Perms.read),
      )
    return incidentsOf(runs).map(({ path, count, firstMs, lastMs, sample, session, acls }) => ({
      path,
      count,
      startedAt: firstMs,
      durationMs: Math.max(0, lastMs - firstMs),
      target: { toZxid: `0x${formatZxid(sample!.zxid - 1)}`, toTime: sample!.timeMs - 1 },
      session: allows(acls, Perms.admin) ? session : null,
    }))
  }
}

/** Oldest first. Of similar deletes below a node that stays, such as a consumer's batches, only the last is listed. */
function incidentsOf(runs: readonly DeleteRun[]): DeleteRun[] {
  const joined: DeleteRun[] = []
  const indexByKey = new Map<string, number>()
  for (const run of runs.toSorted((a, b) => a.firstMs - b.firstMs)) {
    const key = `${run.session}/${run.path.split('/', 2)[1]}`
    const last = joined[indexByKey.get(key) ?? -1]
    let { path } = last ?? run
    while (!`${run.path}/`.startsWith(`${path}/`)) path = path.slice(0, path.lastIndexOf('/'))
    const hasEnded = last?.isPathDeleted === true && last.path === path
    if (last === undefined || run.firstMs > last.lastMs + (hasEnded ? 0 : deleteGapMs))
      indexByKey.set(key, joined.push({ ...run }) - 1)
    else
      Object.assign(last, {
        path,
        isPathDeleted: hasEnded || (run.isPathDeleted && run.path === path),
        sample: (run.count > last.count ? run : last).sample,
        count: last.count + run.count,
        lastMs: Math.max(last.lastMs, run.lastMs),
        acls: run.acls && last.acls?.concat(run.acls),
      })
  }
  const large = joined.filter(({ count }) => count >= countMin)
  return large.filter(
    ({ isPathDeleted, path, count }, index) =>
      isPathDeleted ||
      large.findLastIndex((it) => it.path === path && 2 * it.count > count) === index,
  )
}

/** The present ACLs. A data group does not know those above its units. */
function aclsAbove(tree: Tree, path: string): (readonly Acl[])[] {
  const bytes = Buffer.from(path)
  const acls = []
  for (let end = 0; end >= 0; end = bytes.indexOf('/', end + 1)) {
    const node = tree.znodes.find(bytes, 0, Math.max(end, 1))
    if (node === absent) break
    acls.push(tree.acl(node))
  }
  return acls
}
