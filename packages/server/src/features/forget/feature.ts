/** Forgetting: makes the earlier values of a subtree unreadable. Most of its code is loaded with the first request. */
import type { Feature } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import type { DiagnosisView } from '../diagnosis/feature.ts'
import { forgetRequests } from './forget-requests.ts'

export function forgetFeature(core: ServerCore, { members }: DiagnosisView): Feature {
  const stopped = new AbortController()
  return {
    stop: () => stopped.abort(),
    services: { forget: forgetRequests({ core, members, signal: stopped.signal }) },
  }
}
