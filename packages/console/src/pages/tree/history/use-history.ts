/** Reads a node's history by pages. It follows new changes until the user starts to browse, so that the rows do not move. */
import type { HistoryEntry, NodeHistory } from '@quorate/admin/v1/contract/changes'
import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { generation } from '../../../api/connection.ts'
import { request } from '../../../api/request.ts'
import { type Resource, useResource } from '../../../api/use-resource.ts'
import { useWrite, type Write } from '../../../components/use-write.tsx'

/** Longer than the server's own limit. */
const timeoutMs = 30_000

/** Indexes of entries. Without `baseIndex`, the entry is compared with the previous value; with -1, it is not compared. */
export interface Selection {
  readonly index: number
  readonly baseIndex?: number
}

/** The pages that stay in place while the user browses. A sign-in or a sign-out discards them. */
interface Browsing {
  readonly generation: number
  readonly pages: readonly NodeHistory[]
  readonly selection: Selection
}

export interface History {
  readonly firstPage: Resource<NodeHistory>
  readonly lastPage: NodeHistory | undefined
  /** Newest first. */
  readonly entries: readonly HistoryEntry[]
  readonly selection: Selection
  /** Whether the node has changed since the entries were read. */
  readonly isOutdated: boolean
  readonly olderRequest: Write
  readonly select: (selection: Selection) => void
  readonly loadOlder: () => void
}

export function useHistory(path: string, node: Resource<TreeNode>): History {
  const resource = useResource('GET /v1/history', { query: { path }, timeoutMs })
  const outcome = resource.error ?? resource.data
  const [stored, setBrowsing] = useState<Browsing>()
  const olderRequest = useWrite(() => undefined)
  const browsing = stored?.generation === generation.value ? stored : undefined
  const current = browsing ?? {
    generation: generation.value,
    pages: resource.data ? [resource.data] : [],
    selection: { index: 0 },
  }
  const { pages } = current

  const stat = node.data?.stat
  const state = stat ? [stat.czxid, stat.mzxid, stat.aversion].join() : node.error?.code
  const requested = useRef({ state, previous: outcome })
  const reload = (): void => {
    requested.current = { state, previous: outcome }
    setBrowsing(undefined)
    resource.reload()
  }
  // A reload cancels the request in flight, so it waits. Otherwise a node that changes constantly would never be shown.
  const hasChanged = requested.current.state !== state && requested.current.previous !== outcome
  useLayoutEffect(() => {
    if (hasChanged && !browsing) reload()
  })

  const loadOlder = (): void => {
    setBrowsing(current)
    olderRequest.run(async () => {
      const query = { path, before: pages.at(-1)!.next! }
      const page = await request('GET /v1/history', { query, timeoutMs })
      setBrowsing((now) => (now?.pages === pages ? { ...now, pages: [...pages, page] } : now))
    })
  }
  const isNewerRead = resource.data?.entries[0]?.zxid !== pages[0]?.entries[0]?.zxid
  return {
    firstPage: { ...resource, reload },
    lastPage: pages.at(-1),
    entries: pages.flatMap((page) => page.entries),
    selection: current.selection,
    isOutdated: browsing !== undefined && (hasChanged || isNewerRead),
    olderRequest,
    select: (selection) => setBrowsing({ ...current, selection }),
    loadOlder,
  }
}
