/** How far each session has provably got in the combined history. `CrossGroupOrder` and `WatchEvents` share this knowledge. */
import type { SessionId } from '@quorate/protocol/txn/zxid'

export interface SessionView {
  /** The commit index that the session's replies have reached. No later reply may show an older state. */
  floor: number
  /** The commit index that the session's watch events have reached. Requests sent afterwards must not see an older state. */
  eventFloor: number
  /** The range of commit indexes at which the session's last state-bearing reply may have been computed. */
  shown: { readonly earliest: number; readonly latest: number } | undefined
}

export class SessionViews {
  readonly #views = new Map<SessionId, SessionView>()

  of(session: SessionId): SessionView {
    let view = this.#views.get(session)
    if (view === undefined)
      this.#views.set(session, (view = { floor: 0, eventFloor: 0, shown: undefined }))
    return view
  }
}
