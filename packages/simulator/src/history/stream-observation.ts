/** What readers of change streams and node histories are given (see `client/stream-client.ts`), and what servers retain for them. */
import type { Stat } from '@quorate/protocol/client/stat'
import type { SessionId, Zxid } from '@quorate/protocol/txn/zxid'

/** The nodes that a stream covers, and whether it begins with a listing of them. */
export interface StreamTarget {
  readonly path: string
  readonly scope: 'node' | 'children' | 'subtree'
  readonly lists: boolean
}

export interface StreamItem {
  readonly type: 'existing' | 'created' | 'changed' | 'deleted' | 'acl'
  readonly path: string
  readonly zxid: Zxid
  /** One character per byte. Undefined for a deletion, and if the value is withheld or was not retained. */
  readonly value: string | undefined
  /** Undefined if the reader may not read the node. */
  readonly stat: Stat | undefined
}

/** What happens to a process's stream. It has one at a time. */
export type StreamEvent =
  /** `from` is the number of a saved cursor. */
  | { readonly type: 'begun'; readonly target: StreamTarget; readonly from: number | undefined }
  /** A server has accepted the stream, so its start is fixed. */
  | { readonly type: 'opened' }
  | (StreamItem & { readonly endsTransaction: boolean })
  /** The zxid is −1 if the stream covers several units. */
  | { readonly type: 'ready' | 'progress'; readonly zxid: Zxid }
  /** The process keeps a cursor that must continue after the items reported so far. */
  | { readonly type: 'saved'; readonly cursor: number }
  /** The process calls `sync`. `synced` is reported only if every item that follows was requested after that call had returned. */
  | { readonly type: 'syncing' | 'synced' }
  /** The stream reports that it has caught up with its server, after a `sync`. */
  | { readonly type: 'caughtUp' }
  | { readonly type: 'failed'; readonly code: string }
  /** A server has opened a stream at a cursor that the process has edited to reach further back. */
  | { readonly type: 'forgeryAccepted' }

export interface Streamed {
  readonly type: 'streamed'
  readonly client: string
  readonly event: StreamEvent
}

/** A process has read one or more successive pages of a node's history. */
export interface HistoryRead {
  readonly type: 'historyRead'
  readonly client: string
  readonly path: string
  /** Newest first. */
  readonly entries: readonly (StreamItem & { readonly session: SessionId | undefined })[]
  /** The entries claim to include every change after this zxid. Undefined if there are more pages. */
  readonly beginsAt: Zxid | undefined
}

/** A process of `client/past-client.ts` calls `sync`, and then reads. */
export interface PastAsked {
  readonly type: 'pastAsked'
  readonly client: string
}

/** A server of a partitioned ensemble is asked for the cut of the next request to forget. That request begins now. */
export interface ForgetBegun {
  readonly type: 'forgetBegun'
}

/** What it has read. The last three ways are the forms of a subtree's history. */
export interface PastRead {
  readonly type: 'pastRead'
  readonly client: string
  readonly credentials: string | undefined
  readonly way: 'node' | 'stream' | 'subtree' | 'writes' | 'wanted'
  readonly path: string
  readonly items: {
    readonly path: string
    readonly zxid: Zxid
    readonly value: string | null | undefined
    /** Whether it has a Stat. */
    readonly isFull: boolean
    /** Set for a state instead of a change. `zxid` is then its mzxid. */
    readonly aversion?: number
  }[]
  /** The range that the items claim to cover. */
  afterZxid: Zxid
  untilZxid?: Zxid
  error?: string
}

/** The beginning of a server's retained history has moved. It is first at zxid 0. */
export interface Retained {
  readonly type: 'retained'
  readonly server: string
  /** The server has every change after this zxid. */
  readonly beginZxid: Zxid
  /** Whether the run can reach the limits of the retention. */
  readonly isBounded: boolean
}

/** A server's disk is full, or has failed a write of its history. */
export interface LedgerUnwritable {
  readonly type: 'ledgerUnwritable'
  readonly server: string
}

export type StreamObservation =
  | Streamed
  | HistoryRead
  | PastAsked
  | ForgetBegun
  | PastRead
  | Retained
  | LedgerUnwritable
