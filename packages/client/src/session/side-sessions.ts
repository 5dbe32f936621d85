/** The short sessions and connections that a client opens beside its own. They have no watches, emit no events, and end with the client. */
import { giveUpLastWrites } from '../calls/last-writes.ts'
import { OpenCalls } from '../calls/open-calls.ts'
import type { CallOptions } from '../calls/call.ts'
import { ServerList } from '../connection/server-list.ts'
import { defer } from '../emitter.ts'
import { WatchRegistry } from '../watches/watch-registry.ts'
import type { ServerAddress, World } from '../world.ts'
import type { ZooKeeperError } from '../zookeeper-error.ts'
import { SeenZxids } from './seen-zxids.ts'
import { Session } from './session.ts'
import type { SessionListener, SessionOptions, SessionStart } from './session-options.ts'
import { hasEnded, type SessionIdentity } from './session-state.ts'

export interface SideSessionParts extends Pick<SessionStart, 'servers' | 'xids'> {
  readonly options: SessionOptions
  readonly world: World
  /** The client's own session. */
  readonly current: () => Session
  /** A probe could not log in. The client's own session cannot report that, because the servers turn it away before its login. */
  readonly loginFailed: (error: ZooKeeperError) => void
}

export class SideSessions {
  readonly #parts: SideSessionParts
  /** For each open session, whether it is an earlier session of the client. Only its pins decide when that may be closed. */
  readonly #isResumedBySession = new Map<Session, boolean>()

  constructor(parts: SideSessionParts) {
    this.#parts = parts
  }

  /** A new session, or a connection to an earlier one. */
  open(identity?: SessionIdentity): Session {
    const { servers, current } = this.#parts
    const { server, seen } = current()
    if (server !== undefined) servers.prefer(server)
    return this.#start(
      { identity, keepsOutcomes: identity !== undefined },
      { servers, seen: new SeenZxids(seen) },
      { turnedAway() {}, loginFailed() {} },
    )
  }

  /** A new session that has seen nothing. It ends if this server turns it away. */
  probe(server: ServerAddress): Session {
    const servers = new ServerList([server], this.#parts.world.random)
    const session = this.#start(
      { identity: undefined, srvName: undefined },
      { servers, seen: new SeenZxids() },
      { turnedAway: () => defer(() => session.drop()), loginFailed: this.#parts.loginFailed },
    )
    return session
  }

  async close(options: CallOptions): Promise<void> {
    const sessions = [...this.#isResumedBySession]
    await Promise.all(
      sessions.map(async ([session, isResumed]) =>
        isResumed ? session.drop() : session.close(options),
      ),
    )
  }

  #start(
    own: Pick<SessionOptions, 'identity' | 'srvName' | 'keepsOutcomes'>,
    from: Pick<SessionStart, 'servers' | 'seen'>,
    listener: Pick<SessionListener, 'turnedAway' | 'loginFailed'>,
  ): Session {
    const { world, xids, current } = this.#parts
    const options = { ...this.#parts.options, ...own, acceptsReadOnly: false }
    // A closing client does not wait for this session's calls.
    const openCalls = new OpenCalls()
    const start = { ...from, xids, credentials: current().credentials, openCalls, isRenewal: true }
    const session = new Session(options, start, world, new WatchRegistry<never>(), {
      stateChanged: (change) => {
        if (hasEnded(change)) this.#isResumedBySession.delete(session)
      },
      ...listener,
      leftWrites: giveUpLastWrites,
      successor: () => undefined,
      canReportGap: () => true,
      reportGap() {},
      notified() {},
    })
    this.#isResumedBySession.set(session, own.identity !== undefined)
    return session
  }
}
