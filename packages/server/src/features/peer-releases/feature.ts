/** Reports the members whose release is too old for a rolling upgrade to this one. */
import type { Feature } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import { carefulAnswerMs } from '../../ensemble/peer-questions.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import { PeerReleases } from './peer-releases.ts'

export function peerReleasesFeature({ ensemble, driver, log }: ServerCore): Feature {
  if (ensemble === undefined) return {}
  const releases = new PeerReleases({
    peerIds: () =>
      [...ensemble.memberships.committed.memberById.keys()].filter(
        (id) => id !== ensemble.config.serverId && !driver.replica.isApacheMember(id),
      ),
    ask: (id) => ensemble.questions.ask(id, { type: 'srvr' }, carefulAnswerMs),
    report: (report) => log.write(report),
    nowMs: monotonicMs,
  })
  return { ticked: () => releases.ticked(), observer: releases }
}
