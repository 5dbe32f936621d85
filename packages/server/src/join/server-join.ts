/** Handles joining and leaving for one server, and outlives the restarts that a full disk causes. Loaded only if `config.join` is set. */
import { randomUUID } from 'node:crypto'
import { enrol, type Enrolled } from '@quorate/cluster/join/enrolment'
import { JoinError, type JoinErrorCode } from '@quorate/cluster/join/join-error'
import { MemberService } from '@quorate/cluster/join/member-service'
import type { ClusterRequest, WaitingReply } from '@quorate/cluster/join/messages'
import { ProofWatch } from '@quorate/cluster/peer-proof/proof-watch'
import type { EnsembleConfig } from '@quorate/config/ensemble/ensemble-config'
import type { EnrolmentConfig } from '@quorate/config/scaling/join-settings'
import type { ServerConfig } from '@quorate/config/server-config'
import { printable } from '@quorate/config/problems/config-problem'
import type { Membership } from '@quorate/consensus/quorum/membership'
import { formatServerLine } from '@quorate/consensus/quorum/server-line'
import { describeDiskError } from '../disk/disk-full.ts'
import { monotonicMs } from '../event-loop/timers.ts'
import { ExitCode, ServerError, type ServerErrorCode } from '../lifecycle/server-error.ts'
import { checkPeerPorts } from '../lifecycle/start-checks.ts'
import { RateLimitedLog } from '../logging/rate-limited-log.ts'
import type { LogSink } from '../logging/server-log.ts'
import type { AcceptJoin } from '../network/client-port/socket-link.ts'
import type { ServerSecurity } from '../lifecycle/server-security.ts'
import type { Server } from '../server.ts'
import { JoinDirectory } from './data-directory.ts'
import { FormerMembersFile } from './former-members-file.ts'
import { recordFailedLogin } from '../audit/peer-logins.ts'
import { JoinEndpoint } from './join-endpoint.ts'
import { proofPolicyOf, readLinkKey } from './proof-credentials.ts'
import { checkNoSecondEnsemble, markSecondEnsemble } from './second-ensemble.ts'
import { ProofFile } from './proof-file.ts'
import { admn } from '../four-letter-words/admin-word.ts'
import { notServing, notWhitelisted } from '../four-letter-words/answer.ts'
import { clientPortOptionsOf } from '../lifecycle/server-options.ts'
import { ClientPort, type ClientPortOptions } from '../network/client-port/client-port.ts'

const failures: Partial<Record<JoinErrorCode, readonly [ServerErrorCode, ExitCode]>> = {
  JOIN_UNAUTHORIZED: ['JOIN_UNAUTHORIZED', ExitCode.invalidInvocation],
  JOIN_ADDRESS_CHANGED: ['JOIN_ADDRESS_CHANGED', ExitCode.invalidInvocation],
  JOIN_RETIRED: ['JOIN_RETIRED', ExitCode.dataDirectory],
  JOIN_DATA_LOST: ['JOIN_DATA_LOST', ExitCode.dataDirectory],
  JOIN_CLUSTER_MISMATCH: ['JOIN_CLUSTER_MISMATCH', ExitCode.dataDirectory],
  JOIN_SECOND_ENSEMBLE: ['JOIN_SECOND_ENSEMBLE', ExitCode.dataDirectory],
  JOIN_FOREIGN_DATA: ['JOIN_FOREIGN_DATA', ExitCode.dataDirectory],
  JOIN_IDENTITY_BAD: ['JOIN_IDENTITY_BAD', ExitCode.dataDirectory],
}

export class ServerJoin {
  /** The server that runs now. Undefined until the first one has loaded its data. */
  server: Server | undefined
  /** Undefined until the server is a member. */
  peerProof: ProofWatch | undefined
  onWaiting: (() => void) | undefined
  readonly acceptJoin: AcceptJoin
  readonly #linkKey: string | undefined
  readonly #endpoint: JoinEndpoint
  readonly #security: ServerSecurity
  readonly #log: LogSink
  readonly #limitedLog: LogSink
  #config: ServerConfig
  #service: MemberService | undefined

  /** @throws ServerError SECURITY_UNUSABLE */
  static async open(
    config: ServerConfig,
    security: ServerSecurity,
    log: LogSink,
  ): Promise<ServerJoin> {
    const isSecure = config.clientTls?.clientPortMode === 'tls'
    let join: ServerJoin | undefined
    const endpoint = await JoinEndpoint.open({
      secretFile: config.join?.secretFile,
      peerTls:
        config.ensemble?.peerTls?.dialsTls === true ? security.peerTls?.credentials : undefined,
      clientTls: isSecure ? security.clientTls?.credentials : undefined,
      defaultPort: config.clientPort,
      membership: () => join?.server?.membership,
    })
    join = new ServerJoin(config, endpoint, security, log)
    return join
  }

  private constructor(
    config: ServerConfig,
    endpoint: JoinEndpoint,
    security: ServerSecurity,
    log: LogSink,
  ) {
    this.#config = config
    this.#endpoint = endpoint
    this.#linkKey = readLinkKey(config.join?.secretFile)
    this.#security = security
    this.#log = log
    this.#limitedLog = new RateLimitedLog(log, monotonicMs)
    this.acceptJoin = endpoint.acceptor(
      (request) => this.#service!.answer(request),
      this.#limitedLog,
      (ip) => recordFailedLogin(this.server?.parts?.core, 'join', ip),
    )
  }

  /**
   * Joins or bootstraps, unless the server is a member already. The directories must be locked.
   * @returns the configuration with the server's ID and membership
   * @throws ServerError
   */
  async prepare(config: ServerConfig, signal: AbortSignal | undefined): Promise<ServerConfig> {
    const enrolment = config.join?.enrolment
    this.#config = config
    if (enrolment !== undefined) {
      const { identity, membership } = await this.#enrol(enrolment, signal)
      const { serverId } = identity
      checkAddress(membership, serverId, enrolment.line)
      const ensemble = config.ensemble!
      const membershipFiles = { ...ensemble.membershipFiles, serverId, found: membership }
      this.#config = { ...config, ensemble: { ...ensemble, serverId, identity, membershipFiles } }
    }
    const file = new ProofFile(config.dataDir)
    const policy = proofPolicyOf(this.#config.ensemble!, this.#linkKey, file.read())
    this.peerProof = new ProofWatch(policy, file, this.#log)
    this.#service = this.#newService(this.#config.ensemble!, enrolment)
    return this.#config
  }

  /**
   * Resolves with true when the member has been removed, or with false after {@link close}.
   * @throws ServerError JOIN_CLUSTER_MISMATCH or JOIN_SECOND_ENSEMBLE
   */
  async untilRemoved(): Promise<boolean> {
    const { serverId, identity } = this.#config.ensemble!
    try {
      if (!(await this.#service!.untilRemoved())) return false
      if (identity !== undefined)
        new JoinDirectory(this.#config).writeIdentity({ ...identity, state: 'retired' })
    } catch (error) {
      if (error instanceof JoinError && error.code === 'JOIN_SECOND_ENSEMBLE')
        throw await markSecondEnsemble(this.#config.dataDir, identity!.clusterId, error.message)
      throw this.#serverErrorOf(error)
    }
    const message = `Server ${serverId} has been removed from the ensemble. Stopping.`
    this.#log.write({ level: 'info', code: 'SERVER_REMOVED', message, fields: { serverId } })
    return true
  }

  membershipChanged(): void {
    this.#service?.membershipChanged()
  }

  close(): void {
    this.#endpoint.caller.close()
  }

  async #enrol(enrolment: EnrolmentConfig, signal: AbortSignal | undefined): Promise<Enrolled> {
    const config = this.#config
    const { caller, addressChoice } = this.#endpoint
    const store = new JoinDirectory(config)
    let closePort: (() => void) | undefined
    let isFirstAttempt = false
    const startWaiting = async (
      reply: (request: ClusterRequest) => WaitingReply,
    ): Promise<void> => {
      const acceptJoin = this.#endpoint.acceptor(reply, this.#limitedLog)
      const parts = { tls: this.#security.clientTls, acceptJoin }
      closePort = await openWaitingPort(config, parts, this.#limitedLog)
    }
    const { zone, isObserverOnly } = config.autopilot ?? {}
    const engine = config.ensemble?.consensus ?? 'zab'
    const abort = (): void => caller.close()
    signal?.throwIfAborted()
    signal?.addEventListener('abort', abort)
    try {
      const restoredData = store.restoredData(config.ensemble!)
      if (restoredData === undefined) store.checkNoForeignData()
      const identity = store.readIdentity()
      isFirstAttempt = identity === undefined
      if (identity?.state === 'member') checkNoSecondEnsemble(config.dataDir, identity.clusterId)
      // A member keeps its addresses for good, so a server must not join with addresses that it cannot open.
      if (identity?.state !== 'member') await checkPeerPorts(config)
      const enrolled = await enrol(
        { ...enrolment, ...addressChoice, engine, zone, isObserverOnly },
        {
          caller,
          store,
          sessionKeys: this.#security.sessionKeys,
          adminPassword: this.#security.administrator,
          restoredData,
          formerMembers: this.#formerMembersFile(enrolment),
          startWaiting,
          onWaiting: this.onWaiting,
          storePeerProof: (isRequired) => {
            const { keys } = proofPolicyOf(config.ensemble!, this.#linkKey).state
            new ProofFile(config.dataDir).create({ isRequired, keys })
          },
          newUuid: () => randomUUID(),
          log: (event) => this.#log.write({ ...event, message: printable(event.message) }),
        },
      )
      signal?.throwIfAborted()
      return enrolled
    } catch (error) {
      signal?.throwIfAborted()
      // With an identity, a later start without the join options would wait for an ensemble. A disk error keeps it: the join may have succeeded.
      if (isFirstAttempt && (error instanceof JoinError || error instanceof ServerError))
        store.removeIdentity()
      throw this.#serverErrorOf(error)
    } finally {
      signal?.removeEventListener('abort', abort)
      closePort?.()
    }
  }

  /** Undefined if a member was restarted without its credential. */
  #formerMembersFile({ line }: EnrolmentConfig): FormerMembersFile | undefined {
    const { join, ensemble } = this.#config
    const credentialFile = join?.secretFile ?? ensemble?.peerTls?.tls.keyStore.location
    if (credentialFile === undefined) return undefined
    return new FormerMembersFile({ credentialFile, linkKey: this.#linkKey, line, log: this.#log })
  }

  #newService(ensemble: EnsembleConfig, enrolment: EnrolmentConfig | undefined): MemberService {
    const { serverId, identity, consensus: engine, membershipFiles } = ensemble
    const { caller, addressChoice } = this.#endpoint
    const parts = () => this.server?.parts
    const { administrator, sessionKeys } = this.#security
    const formerMembers = enrolment && this.#formerMembersFile(enrolment)
    return new MemberService(
      {
        ...identity,
        ...addressChoice,
        serverId,
        engine,
        seeds: enrolment?.seeds ?? [],
        mayBootstrap: enrolment?.mayBootstrap,
        get sessionSecret() {
          return sessionKeys?.current()
        },
        get adminPasswordHex() {
          return administrator?.passwordHex
        },
      },
      {
        caller,
        peerProof: this.peerProof,
        agent: () => parts()?.views.autopilot.autopilot,
        membership: () => this.server?.membership ?? membershipFiles.found,
        offerMembership: (membership) => this.server?.offerMembership(membership),
        isServing: () => (this.server?.mode ?? 'read-only') !== 'read-only',
        enforcesGrants: () => parts()?.core.inspection.enforcesGrants === true,
        storeFormerMembers: async (addresses) => await formerMembers?.store(addresses),
        hasSessionsOf: (id) => {
          // Do not reuse an ID that a data group still lists: the group would mistake the new server for its old voter.
          const groups = parts()?.core.partitions?.node.placement.groups ?? []
          if (groups.some(({ hosts }) => hosts.includes(id))) return true
          const sessionIds = parts()?.core.inspection.sessions().timeoutMsBySessionId.keys() ?? []
          return [...sessionIds].some(
            (sessionId) => BigInt.asUintN(64, sessionId) >> 56n === BigInt(id),
          )
        },
        wallMs: () => Date.now(),
        drain: async () => await parts()?.core.shedding.drain(),
        resume: () => parts()?.core.shedding.resume(),
      },
    )
  }

  #serverErrorOf(cause: unknown): ServerError {
    if (cause instanceof ServerError) return cause
    if (cause instanceof JoinError) {
      const [code, exitCode] = failures[cause.code] ?? ['JOIN_REFUSED', ExitCode.invalidInvocation]
      const note = code === 'JOIN_UNAUTHORIZED' ? this.#endpoint.secretNote : undefined
      const message = note === undefined ? cause.message : `${cause.message} ${note}`
      return new ServerError(code, exitCode, printable(message), { cause })
    }
    const message = `Cannot use the identity files in ${this.#config.dataDir}: ${describeDiskError(cause)}.`
    return new ServerError('DATA_DIRECTORY_UNUSABLE', ExitCode.dataDirectory, message, { cause })
  }
}

/** Refuses a changed address: peers would keep dialling the old one, and a copied volume would run as a second server with this ID. */
function checkAddress({ memberById }: Membership, serverId: number, line: string): void {
  const member = memberById.get(serverId)
  const stored = member && formatServerLine({ ...member, isVoter: false })
  if (stored === undefined || stored === line) return
  const [was, is] = [stored, line].map((each) => each.replace(':observer', ''))
  throw new ServerError(
    'JOIN_ADDRESS_CHANGED',
    ExitCode.invalidInvocation,
    `This server is member ${serverId} at ${was}, but it is now configured for ${is}. Restore quorate.advertise and the client ports. To move the server, remove it with "quorate leave" and join with an empty data directory.`,
  )
}

const sweepIntervalMs = 1_000

/**
 * Opens the client port of a server that has not joined yet. It answers the join protocol, `ruok` and `admn`, and serves no client.
 * @returns a function that closes the port
 * @throws ServerError CLIENT_PORT_UNAVAILABLE
 */
async function openWaitingPort(
  config: ServerConfig,
  parts: Pick<ClientPortOptions, 'tls' | 'acceptJoin'>,
  log: LogSink,
): Promise<() => void> {
  let boundPort: number | undefined
  const port: ClientPort<never> = new ClientPort<never>(
    { ...clientPortOptionsOf(config), ...parts },
    {
      connected: () => undefined,
      enterWithInput: () => {},
      drained: () => {},
      disconnected: () => {},
      hasSession: () => false,
      answer: (word) => {
        if (word === 'admn') return admn(config.admin, [boundPort, port.securePort])
        if (!port.isWhitelisted(word)) return notWhitelisted(word)
        return word === 'ruok' ? 'imok' : `${notServing}\n`
      },
      report: (level, code, message) => log.write({ level, code, message }),
    },
  )
  const sweeper = setInterval(() => port.sweep(performance.now()), sweepIntervalMs)
  const close = (): void => {
    clearInterval(sweeper)
    port.stopAccepting()
    port.destroyAll()
  }
  try {
    boundPort = (await port.listen()).port
  } catch (error) {
    close()
    throw error
  }
  return close
}
