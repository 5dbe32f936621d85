/** Creates or deletes each node once, as fast as the server allows. */
import { ErrorCode } from '@quorate/protocol/client/error-code'
import { withProgress } from '../terminal/polled-progress.ts'
import { EachKey, type KeyedRequest, KeySpace, makeParents } from './key-space.ts'
import { newLatencies, recordLatency } from './latencies.ts'
import type { LoadOptions } from './load.ts'
import { runPipeline } from './pipeline.ts'
import { RawSession } from './raw-session.ts'
import type { Measured } from './report.ts'
import { sampleUsage, usageBetween } from './usage.ts'

export interface FillOptions extends Pick<
  LoadOptions,
  'servers' | 'serverPids' | 'connectionCount' | 'depth'
> {
  readonly keys: KeySpace
}

/** Creates every key of the space; keys that exist already stay as they are. */
export function fill(options: FillOptions): Promise<Measured> {
  return eachKeyOnce('Creating', options, options.keys.createTemplate(), ErrorCode.NodeExists)
}

/** Deletes every key of the space; the parents stay. */
export function clear(options: FillOptions): Promise<Measured> {
  return eachKeyOnce('Deleting', options, options.keys.deleteTemplate(), ErrorCode.NoNode)
}

async function eachKeyOnce(
  label: string,
  { servers, keys, connectionCount, depth, serverPids }: FillOptions,
  request: KeyedRequest,
  harmlessError: number,
): Promise<Measured> {
  const sessions = await RawSession.openMany(servers, connectionCount)
  await makeParents(sessions[0]!, keys)
  const source = new EachKey(request, 0, keys.keyCount)
  const latencies = newLatencies()
  const replied = (latencyMs: number): void => recordLatency(latencies, latencyMs)
  const before = sampleUsage(serverPids)
  await withProgress(
    label,
    () => ({ done: latencies.count, total: keys.keyCount, unit: 'nodes' }),
    () =>
      Promise.all(
        sessions.map((session) => runPipeline({ session, depth, source, harmlessError, replied })),
      ),
  )
  const usage = usageBetween(before, sampleUsage(serverPids))
  await Promise.all(sessions.map((session) => session.close()))
  return { operationCount: latencies.count, latencies, usage }
}
