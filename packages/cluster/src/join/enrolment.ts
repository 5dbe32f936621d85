/**
 * Takes a starting server from what its data directory holds to a membership. A crash between any two steps is harmless:
 *
 * 1. A new UUID is stored before any request is sent, and the ensemble gives one UUID the same ID every time.
 * 2. The configuration and the secrets are stored, and only then the identity with its ID.
 * 3. The engine starts afterwards, so a directory whose identity is `joining` has acknowledged nothing.
 * 4. The data of a removed member is set aside only after an authenticated member of its ensemble has confirmed the removal.
 * 5. An ensemble is created only if no join address, former member or notice points to one that exists (`founder-watch.ts`).
 */
import { type Membership, membershipOf } from '@quorate/consensus/quorum/membership'
import { parseServerLine } from '@quorate/consensus/quorum/server-line'
import { formatHostPort, type HostPort } from '@quorate/protocol/peer/host-port'
import { type AddressChoice, distinct, membershipOfText } from './addresses.ts'
import { type Answer, describeAnswers, type JoinCaller } from './caller.ts'
import { noticeWaitMs } from './founder-watch.ts'
import type { ServerIdentity, JoiningIdentity, MemberIdentity } from './identity.ts'
import { JoinError } from './join-error.ts'
import type { ClusterRequest, EnsembleNotice, WaitingReply } from './messages.ts'
import type { SessionSecret, SessionTerms } from './session-secret.ts'
import { checkMembership, checkSeeds } from './membership-check.ts'

export interface EnrolmentOptions extends AddressChoice {
  /** Client ports of members, or of servers that are waiting too. The server's own may be among them. */
  readonly seeds: readonly HostPort[]
  readonly mayBootstrap: boolean
  /** Whether a member that is retired, or has lost its data, sets its files aside and joins again. */
  readonly mayRejoin: boolean
  /** What follows `server.N=` for this server. Its role is ignored. */
  readonly line: string
  readonly engine: string
  readonly zone?: string | undefined
  readonly isObserverOnly?: boolean | undefined
}

/** The data directory. Each change is atomic, and durable when the call returns. */
export interface IdentityStore {
  readIdentity(): ServerIdentity | undefined
  writeIdentity(identity: ServerIdentity): void
  /** The committed configuration of a member. */
  readMembership(): Membership
  writeMembership(serverId: number, membership: Membership): void
  /** Whether every snapshot and log is gone. */
  lacksData(): boolean
  /** Moves the snapshots, logs and hard state out of the way. It need not be atomic, because it is repeated after a crash. */
  setDataAside(): void
}

/** Where a server keeps the secret of its session passwords. Each change is atomic, and durable when the call returns. */
export interface SessionSecretStore {
  readonly configuredTerms: SessionTerms
  /** Stores a random secret. */
  create(): void
  /** @param secret undefined if the ensemble has none */
  store(secret: SessionSecret | undefined): void
}

/** Where a server keeps its administrator's password. Each change is atomic, and durable when the call returns. */
export interface AdminPasswordStore {
  /** Stores a random password, unless there is one. */
  create(): void
  /** Stores the ensemble's password. See `JoinedReply`. */
  store(passwordHex: string): void
}

export interface EnrolmentEvent {
  readonly level: 'info' | 'warn'
  readonly code: 'JOIN_WAITING' | 'JOIN_COMPLETED' | 'JOIN_BOOTSTRAPPED' | 'JOIN_DATA_SET_ASIDE'
  readonly message: string
}

export interface EnrolmentPorts {
  readonly caller: JoinCaller
  readonly store: IdentityStore
  /** Default: the server knows only computed session passwords. */
  readonly sessionKeys?: SessionSecretStore | undefined
  readonly adminPassword?: AdminPasswordStore | undefined
  /** Set if the directory holds a restored backup. `adopt` durably prepares it for the engine, and can be repeated. */
  readonly restoredData?: { adopt(): void } | undefined
  /** The other members of the ensemble that this server belonged to before it lost its data directory. `path` is for messages. */
  readonly formerMembers?: { readonly path: string; read(): readonly HostPort[] } | undefined
  /** Durably stores whether the new member requires a proof on its peer ports. */
  storePeerProof(isRequired: boolean): void
  newUuid(): string
  /** Called at most once. From then on, the host must answer every request on its client port with `reply`. */
  startWaiting(reply: (request: ClusterRequest) => WaitingReply): Promise<void> | void
  /** Called when the enrolment begins to wait for other servers, which may take any time. */
  readonly onWaiting?: (() => void) | undefined
  log(event: EnrolmentEvent): void
}

export interface Enrolled {
  readonly identity: MemberIdentity
  readonly membership: Membership
}

const retryMsMin = 50
const retryMsMax = 1_000
/** The wait for a notice is split into pauses, so that it ends early, and so that a stall of this process does not use it up. */
const noticePollMs = 250
/** An unchanged reason for waiting is logged again after this time. */
const reminderMs = 30_000

/**
 * Waits for as long as no member can be reached.
 * @throws JoinError; JOIN_UNREACHABLE only after the caller was closed
 */
export async function enrol(options: EnrolmentOptions, ports: EnrolmentPorts): Promise<Enrolled> {
  const { store, caller } = ports
  let identity = store.readIdentity()
  if (identity?.state === 'member') {
    const membership = store.readMembership()
    const check = await checkMembership(caller, { ...options, ...identity, membership })
    if (check.isRetired) {
      identity = { ...identity, state: 'retired' }
      store.writeIdentity(identity)
    } else if (!hasLostData(identity, membership, store)) return { identity, membership }
  }
  if (identity?.state === 'joining') return await new Applicant(options, ports, identity).run()
  if (identity !== undefined) await setAside(identity, options, ports)
  const fresh = { state: 'joining', uuid: ports.newUuid(), clusterId: identity?.clusterId } as const
  store.writeIdentity(fresh)
  return await new Applicant(options, ports, fresh).run()
}

/**
 * A voter without its data has forgotten what it acknowledged. Under its old ID, it could form a quorum with a lagging voter. A server
 * that was stopped before it first ran has no data either, but it still has the configuration that it joined with.
 */
function hasLostData(
  { serverId, joinedVersion }: MemberIdentity,
  { version, quorums }: Membership,
  store: IdentityStore,
): boolean {
  return version > joinedVersion && quorums.isVoter(serverId) && store.lacksData()
}

/** @param old retired, or a member that has lost its data */
async function setAside(
  old: MemberIdentity,
  options: EnrolmentOptions,
  ports: EnrolmentPorts,
): Promise<void> {
  const isRetired = old.state === 'retired'
  const found = isRetired
    ? `This server was member ${old.serverId} of ensemble ${old.clusterId}, and has left or was removed.`
    : `This server is voter ${old.serverId} of ensemble ${old.clusterId}, but its snapshots and transaction logs are missing. It cannot keep its ID without them.`
  if (!options.mayRejoin || options.seeds.length === 0) {
    throw new JoinError(
      isRetired ? 'JOIN_RETIRED' : 'JOIN_DATA_LOST',
      `${found} To join as a new member, move its files aside or set quorate.rejoin=true, and start it with --join.`,
    )
  }
  if (isRetired) await confirmRemoval(old, options, ports)
  ports.store.setDataAside()
  const message = `${found} Its data has been set aside, and it joins as a new member.`
  ports.log({ level: 'warn', code: 'JOIN_DATA_SET_ASIDE', message })
}

/** The configuration that retired the member may have come over a link without a proof. */
async function confirmRemoval(
  { serverId, uuid, clusterId, joinedVersion: version }: MemberIdentity,
  { seeds }: EnrolmentOptions,
  ports: EnrolmentPorts,
): Promise<void> {
  const { caller } = ports
  const request = { type: 'probe', claim: { serverId, uuid, version } } as const
  const isDecisive = ({ outcome }: Answer): boolean =>
    outcome.type === 'member' && outcome.clusterId === clusterId && outcome.isRemoved
  ports.onWaiting?.()
  for (let remindAtMs = 0; !caller.isClosed; await caller.pause(retryMsMax)) {
    const answers = await caller.survey(seeds, request, { isDecisive })
    if (answers.some(isDecisive)) return
    checkAuthorized(answers)
    checkSeeds(answers, { seeds, uuid, clusterId })
    if (caller.clock.nowMs() < remindAtMs) continue
    remindAtMs = caller.clock.nowMs() + reminderMs
    const message = `This server keeps its data until a member confirms that server ${serverId} was removed (${describeAnswers(answers)}). If the ensemble has a quorum and still lists it, run "quorate leave --id ${serverId}".`
    ports.log({ level: 'info', code: 'JOIN_WAITING', message })
  }
  throw stopped()
}

function stopped(): JoinError {
  return new JoinError('JOIN_UNREACHABLE', 'The server was stopped before it had joined.')
}

class Applicant {
  readonly #options: EnrolmentOptions
  readonly #ports: EnrolmentPorts
  #identity: JoiningIdentity
  #knowsCluster: boolean
  /** Asked like the join addresses. A restore is the operator's decision to replace their ensemble, so it ignores them. */
  readonly #formerMembers: readonly HostPort[]
  #notice: EnsembleNotice | undefined
  /** Notices count only once they are needed: otherwise the join addresses decide which ensemble this server joins. */
  #heedsNotices: boolean
  #hasAwaitedNotice = false
  #reported = { reason: '', atMs: 0 }

  constructor(options: EnrolmentOptions, ports: EnrolmentPorts, identity: JoiningIdentity) {
    this.#options = options
    this.#ports = ports
    this.#identity = identity
    this.#knowsCluster = identity.clusterId !== undefined
    const mayRepeatFounding = options.mayBootstrap && ports.restoredData === undefined
    this.#formerMembers = (mayRepeatFounding ? ports.formerMembers?.read() : undefined) ?? []
    this.#heedsNotices = this.#formerMembers.length > 0
  }

  async run(): Promise<Enrolled> {
    const { caller, restoredData } = this.#ports
    const { mayBootstrap } = this.#options
    if (restoredData !== undefined && !mayBootstrap)
      throw restoredRefusal('it was started without --bootstrap. Add that option')
    await this.#ports.startWaiting((request) => this.#answer(request))
    this.#ports.onWaiting?.()
    for (let delayMs = retryMsMin; !caller.isClosed; delayMs = Math.min(2 * delayMs, retryMsMax)) {
      const result = await this.#attempt()
      if (typeof result !== 'string') return result
      this.#report(result)
      await caller.pause(delayMs)
    }
    throw stopped()
  }

  #answer(request: ClusterRequest): WaitingReply {
    const { line, mayBootstrap } = this.#options
    if (request.type === 'probe' && request.notice?.line === line) this.#notice = request.notice
    return {
      type: 'waiting',
      uuid: this.#identity.uuid,
      line,
      mayBootstrap,
      knowsCluster: this.#knowsCluster,
      ...(this.#ports.restoredData && { knowsCluster: true, isRestored: true }),
    }
  }

  /** @returns the reason for waiting, unless the server is now a member */
  async #attempt(): Promise<Enrolled | string> {
    const notice = this.#heedsNotices ? this.#notice : undefined
    const all = await this.#ports.caller.survey(
      distinct([...this.#options.seeds, ...this.#formerMembers, ...(notice?.addresses ?? [])]),
      { type: 'probe' },
      { isDecisive: isServingMember },
    )
    const answers = all.filter(
      ({ outcome }) => outcome.type !== 'waiting' || outcome.uuid !== this.#identity.uuid,
    )
    const known = answers.find(({ outcome }) => outcome.type === 'member')
    if (known !== undefined && this.#ports.restoredData !== undefined)
      throw restoredRefusal(
        `${formatHostPort(known.address)} is a member of one already. Stop the other servers and move their files aside`,
      )
    this.#knowsCluster ||= known !== undefined
    const member = answers.find(isServingMember)
    if (member !== undefined) return await this.#join(member.address)
    checkAuthorized(answers)
    if (!this.#isFounder(answers))
      return describeAnswers(answers) || 'no other join address is given'
    if (this.#hasAwaitedNotice && (notice !== undefined || this.#notice === undefined))
      return this.#bootstrap()
    await this.#awaitNotice()
    if (this.#ports.caller.isClosed) throw stopped()
    return await this.#attempt()
  }

  async #awaitNotice(): Promise<void> {
    for (let waitedMs = 0; waitedMs < noticeWaitMs; waitedMs += noticePollMs)
      if (this.#notice === undefined) await this.#ports.caller.pause(noticePollMs)
    this.#hasAwaitedNotice = true
    this.#heedsNotices = true
  }

  /**
   * A server that does not answer may hold the ensemble's data, so every one must say that it has none. Of several servers that may
   * bootstrap, the one with the lowest address does. Unlike a UUID, that order survives the loss of a disk. Restored data comes first.
   */
  #isFounder(answers: readonly Answer[]): boolean {
    const { mayBootstrap, line } = this.#options
    const yields = ({ outcome }: Answer): boolean => {
      if (outcome.type !== 'waiting') return false
      if (this.#ports.restoredData !== undefined)
        return outcome.isRestored !== true || line < outcome.line
      return !outcome.knowsCluster && (!outcome.mayBootstrap || line < outcome.line)
    }
    return mayBootstrap && !this.#knowsCluster && answers.every(yields)
  }

  #bootstrap(): Enrolled {
    const founder = { ...parseServerLine(1, this.#options.line), isVoter: true }
    const clusterId = this.#ports.newUuid()
    this.#ports.restoredData?.adopt()
    this.#ports.sessionKeys?.create()
    this.#ports.adminPassword?.create()
    this.#ports.storePeerProof(true)
    const enrolled = this.#store(1, clusterId, membershipOf({ members: [founder], version: 0 }))
    const source = this.#ports.restoredData === undefined ? '' : ' from the restored data,'
    const message = `Created ensemble ${clusterId}${source} with this server as member 1.`
    this.#ports.log({ level: 'info', code: 'JOIN_BOOTSTRAPPED', message })
    return enrolled
  }

  async #join(address: HostPort): Promise<Enrolled | string> {
    const { line, engine, zone, isObserverOnly } = this.#options
    const { uuid, clusterId } = this.#identity
    const request = { type: 'join', uuid, line, engine, zone, isObserverOnly, clusterId } as const
    const { caller, sessionKeys, adminPassword } = this.#ports
    const outcome = await caller.call(address, {
      ...request,
      canEnforce: true,
      sessions: sessionKeys?.configuredTerms,
    })
    if (outcome.type === 'joined') {
      const { serverId, membership, adminPasswordHex } = outcome
      sessionKeys?.store(outcome.sessionSecret)
      this.#ports.storePeerProof(outcome.isProofRequired === true)
      if (adminPasswordHex !== undefined) adminPassword?.store(adminPasswordHex)
      const enrolled = this.#store(serverId, outcome.clusterId, membershipOfText(membership))
      const message = `Joined ensemble ${outcome.clusterId} as member ${serverId}.`
      this.#ports.log({ level: 'info', code: 'JOIN_COMPLETED', message })
      return enrolled
    }
    if (outcome.type === 'refused') {
      if (outcome.code !== 'JOIN_RETIRED') throw new JoinError(outcome.code, outcome.reason)
      // An earlier attempt was added, and removed again before it ever ran.
      this.#identity = { ...this.#identity, uuid: this.#ports.newUuid() }
      this.#ports.store.writeIdentity(this.#identity)
    }
    return describeAnswers([{ address, outcome }])
  }

  #store(serverId: number, clusterId: string, membership: Membership): Enrolled {
    const { uuid } = this.#identity
    const joinedVersion = membership.version
    const identity = { state: 'member', uuid, clusterId, serverId, joinedVersion } as const
    this.#knowsCluster = true
    this.#ports.store.writeMembership(serverId, membership)
    this.#ports.store.writeIdentity(identity)
    return { identity, membership }
  }

  #report(reason: string): void {
    const atMs = this.#ports.caller.clock.nowMs()
    if (reason === this.#reported.reason && atMs - this.#reported.atMs < reminderMs) return
    this.#reported = { reason, atMs }
    const rule =
      this.#options.mayBootstrap && !this.#knowsCluster
        ? ' A new ensemble is created only when every join address answers that it has no data.'
        : ''
    const origin =
      this.#formerMembers.length === 0
        ? ''
        : ` This server has been a member before, so it also asks the addresses in ${this.#ports.formerMembers!.path}. If that ensemble is gone for good, delete the file and restart this server.`
    const message = `Waiting to join (${reason}).${rule}${origin}`
    this.#ports.log({ level: 'info', code: 'JOIN_WAITING', message })
  }
}

function restoredRefusal(problem: string): JoinError {
  return new JoinError(
    'JOIN_FOREIGN_DATA',
    `This server has restored data, from which it would create a new ensemble, but ${problem}. To join an existing ensemble instead, move this server's files aside.`,
  )
}

function isServingMember({ outcome }: Answer): boolean {
  return outcome.type === 'member' && outcome.isServing
}

/**
 * One server with a wrong secret must not stop the others, so a refusal counts only if no server has accepted the credential.
 * @throws JoinError JOIN_UNAUTHORIZED
 */
export function checkAuthorized(answers: readonly Answer[]): void {
  if (answers.some(({ outcome }) => outcome.type !== 'failed')) return
  const refusals = answers.filter(
    ({ outcome }) => outcome.type === 'failed' && outcome.code === 'JOIN_UNAUTHORIZED',
  )
  if (refusals.length === 0) return
  throw new JoinError('JOIN_UNAUTHORIZED', `Authentication failed (${describeAnswers(refusals)}).`)
}
