import type { NodeState, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useEffect, useRef } from 'preact/hooks'
import { type Resource, useResource } from '../../../api/use-resource.ts'
import { liveNodes } from '../outline/live-nodes.ts'

const mergeMs = 250

/** Reads a node, and reads it again when the watch stream reports another state. */
export function useNode(path: string): Resource<TreeNode> {
  const resource = useResource('GET /v1/node', { query: { path } })
  const { data, error, isLoading, reload } = resource
  const live = liveNodes.value?.get(path)
  const reported = live && fingerprint(live)
  const shown = data ? fingerprint({ state: 'readable', stat: data.stat }) : error?.code
  const handled = useRef<string>()
  const latest = useRef(reported)
  latest.current = reported
  const isStale = !isLoading && ![undefined, shown, handled.current].includes(reported)
  // The timer does not depend on the reported state, so a node that changes constantly is still read.
  useEffect(() => {
    if (!isStale) return undefined
    const timer = setTimeout(() => {
      handled.current = latest.current
      reload()
    }, mergeMs)
    return () => clearTimeout(timer)
  }, [isStale, data, error])
  useEffect(() => {
    if (reported === shown) handled.current = undefined
  }, [reported, shown])
  return resource
}

function fingerprint({ state, stat }: NodeState): string {
  if (stat === null) return state === 'missing' ? 'NO_NODE' : 'NO_AUTH'
  return [stat.czxid, stat.mzxid, stat.pzxid, stat.aversion].join()
}
