/** Reaches the groups through channels. Work that finds no channel waits for one search among the group's hosts. */
import type { Appointment } from '@quorate/consensus/engine/peer-link'
import type { CallName, Calls, Outcome } from '../model/commands.ts'
import { type GroupId, rootGroup, type StatZxid } from '../model/records.ts'
import type { Environment } from '../ports/environment.ts'
import type { CallOptions, Groups, Lane, LaneClient, LaneListener } from '../ports/groups.ts'
import type { Placement } from '../ports/placement.ts'
import { encodeCall } from './call-codec.ts'
import type { DialGroup, LinkOptions } from './replica-link.ts'
import { Route } from './route.ts'

export interface ChannelGroupsParts {
  readonly environment: Environment
  readonly placement: Pick<Placement, 'groups'>
  /** Is given this server's ID for the local replica. */
  readonly dial: DialGroup
  /** How long a replica may take to accept a channel, and how long one on another server may be silent. Default: 3,000. */
  readonly timeoutMs?: number | undefined
}

const reviewIntervalMs = 1_000
/** A direct channel is closed if it has had no call for this many reviews. */
const idleReviewsMax = 30

export class ChannelGroups implements Groups {
  readonly #options: LinkOptions
  readonly #placement: Pick<Placement, 'groups'>
  readonly #routesByGroup = new Map<GroupId, Route>()
  /** By group and server. */
  readonly #directRoutes = new Map<string, Route>()
  #review: Appointment | undefined
  #reviewCount = 0
  #isStopped = false

  constructor({ environment, placement, dial, timeoutMs = 3_000 }: ChannelGroupsParts) {
    this.#options = { environment, dial, timeoutMs }
    this.#placement = placement
  }

  call<Name extends CallName>(
    group: GroupId,
    name: Name,
    args: Calls[Name]['args'],
    done: (outcome: Outcome<Name>) => void,
    { payload, serverId, isUnordered = false }: CallOptions = {},
  ): void {
    const route = serverId === undefined ? this.#route(group) : this.#direct(group, serverId)
    const body = encodeCall({ name, args, payload })
    route.call(body, done, isUnordered)
  }

  barrier(group: GroupId, done: (isReached: boolean) => void): void {
    this.#route(group).barrier(done)
  }

  position(group: GroupId): StatZxid {
    return this.#routesByGroup.get(group)?.position ?? 0
  }

  openLane(group: GroupId, client: LaneClient, listener: LaneListener): Lane {
    return this.#route(group).openLane(client, listener)
  }

  /** Closes all channels. Work in flight, and any later work, fails as unavailable. */
  stop(): void {
    this.#isStopped = true
    this.#review?.cancel()
    for (const route of [...this.#routesByGroup.values(), ...this.#directRoutes.values()])
      this.#options.environment.defer(() => route.close('This server is stopping'))
  }

  #route(group: GroupId): Route {
    let route = this.#routesByGroup.get(group)
    if (route === undefined) this.#routesByGroup.set(group, (route = this.#newRoute(group)))
    return route
  }

  #direct(group: GroupId, serverId: number): Route {
    const key = `${group}/${serverId}`
    let route = this.#directRoutes.get(key)
    if (route === undefined) this.#directRoutes.set(key, (route = this.#newRoute(group, serverId)))
    return route
  }

  #newRoute(group: GroupId, serverId?: number): Route {
    const candidates = (): readonly number[] => {
      if (this.#isStopped) return []
      return serverId === undefined ? this.#candidates(group) : [serverId]
    }
    this.#scheduleReview()
    return new Route(this.#options, { group, isDirect: serverId !== undefined, candidates })
  }

  #hostsOf(group: GroupId): readonly number[] {
    if (group === rootGroup) return [this.#options.environment.serverId]
    return this.#placement.groups.find(({ id }) => id === group)?.hosts ?? []
  }

  /** This server first. The others start at a random one, which spreads the load and avoids always waiting for the same dead host. */
  #candidates(group: GroupId): readonly number[] {
    const { environment } = this.#options
    const hosts = this.#hostsOf(group)
    const others = hosts.filter((id) => id !== environment.serverId)
    const cut = Math.floor(environment.random() * others.length)
    const local = others.length < hosts.length ? [environment.serverId] : []
    return [...local, ...others.slice(cut), ...others.slice(0, cut)]
  }

  #scheduleReview(): void {
    if (this.#isStopped) return
    this.#review ??= this.#options.environment.clock.after(reviewIntervalMs, () => {
      this.#review = undefined
      for (const [group, route] of this.#routesByGroup) {
        if (this.#hostsOf(group).length > 0 || !route.isEmpty) route.review()
        else if (this.#routesByGroup.delete(group)) route.close('It has been removed')
      }
      if (++this.#reviewCount % idleReviewsMax === 0) this.#closeIdleRoutes()
      if (this.#routesByGroup.size + this.#directRoutes.size > 0) this.#scheduleReview()
    })
  }

  #closeIdleRoutes(): void {
    for (const [key, route] of this.#directRoutes) {
      if (route.wasUsed || !route.isEmpty) route.wasUsed = false
      else if (this.#directRoutes.delete(key)) route.close('The channel is idle')
    }
  }
}
