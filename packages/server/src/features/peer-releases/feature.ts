/** Follows the releases of the other members, and reports those that are too old for a rolling upgrade to this one. */
import type { Feature } from '../../core/feature.ts'
import type { ServerCore } from '../../core/server-core.ts'
import { carefulAnswerMs } from '../../ensemble/peer-questions.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import type { SecretsView } from '../secrets/feature.ts'
import { PeerReleases } from './peer-releases.ts'

/** Earlier releases keep 256 outcomes of each session, whatever its xids say. */
const firstBurstRelease = '0.10.0'

export function peerReleasesFeature(
  { ensemble, driver, log }: ServerCore,
  secrets: SecretsView,
): Feature {
  if (ensemble === undefined) return { services: { membersKeepBursts: () => true } }
  const releases = new PeerReleases({
    peerIds: () =>
      [...ensemble.memberships.committed.memberById.keys()].filter(
        (id) => id !== ensemble.config.serverId && !driver.replica.isApacheMember(id),
      ),
    ask: (id) => ensemble.questions.ask(id, { type: 'srvr' }, carefulAnswerMs),
    changed: (id) => secrets.releaseChanged(id),
    report: (report) => log.write(report),
    nowMs: monotonicMs,
  })
  return {
    ticked: () => releases.ticked(),
    observer: releases,
    services: { membersKeepBursts: () => releases.areAtLeast(firstBurstRelease) },
  }
}
