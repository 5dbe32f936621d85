/** Follows the nodes that the page shows, through the server's watch stream. */
import { signal } from '@preact/signals'
import type { NodeState } from '@quorate/admin/v1/contract/nodes'
import type { WatchEvent } from '@quorate/admin/v1/contract/watch'
import { useEffect } from 'preact/hooks'
import { generation } from '../../../api/connection.ts'
import { ownSubtreeOf } from '../../../api/grants.ts'
import { requestStream } from '../../../api/request.ts'

const pathsMax = 200
/** Scrolling opens no stream until it has paused for this long. */
const settleMs = 250
const retryMs = 2_000

/** The states of the watched nodes; undefined while changes are not reported. */
export const liveNodes = signal<ReadonlyMap<string, NodeState>>()

type Listener = (path: string, state: NodeState) => void

/** A hidden tab closes its stream, because a browser allows only six connections to a server. */
export function useLiveNodes(paths: readonly string[], listener: Listener): void {
  const granted = paths.filter((path) => ownSubtreeOf(path) !== undefined)
  const watched = [...new Set(granted)].slice(0, pathsMax).toSorted()
  useEffect(() => {
    let stream = new AbortController()
    let timer: number | undefined
    const stop = (): void => {
      clearTimeout(timer)
      stream.abort()
    }
    const start = (delayMs: number): void => {
      stop()
      const current = (stream = new AbortController())
      const onEnd = (): void => {
        if (current.signal.aborted) return
        liveNodes.value = undefined
        start(retryMs)
      }
      const open = (): void => void follow(watched, listener, current.signal).then(onEnd, onEnd)
      if (!document.hidden && watched.length > 0) timer = setTimeout(open, delayMs)
    }
    const restart = (): void => start(settleMs)
    restart()
    document.addEventListener('visibilitychange', restart)
    return () => {
      document.removeEventListener('visibilitychange', restart)
      stop()
    }
  }, [JSON.stringify(watched), generation.value])
  useEffect(() => () => void (liveNodes.value = undefined), [generation.value])
}

async function follow(paths: string[], listener: Listener, aborted: AbortSignal): Promise<void> {
  const { body } = await requestStream('POST /v1/watch', { body: { paths }, signal: aborted })
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = (rest + chunk.value).split('\n')
    rest = lines.pop()!
    for (const line of lines.filter((each) => each.startsWith('data:'))) {
      const event = JSON.parse(line.slice('data:'.length)) as WatchEvent
      if (event.type === 'end' || aborted.aborted) return
      const states = new Map(event.type === 'ready' ? [] : liveNodes.peek())
      for (const node of event.type === 'ready' ? event.nodes : [event]) {
        states.set(node.path, node)
        listener(node.path, node)
      }
      liveNodes.value = states
    }
  }
}
