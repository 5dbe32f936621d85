/** An ensemble on real sockets whose log lines and metrics a test can read. */
import type { ConsensusName } from '@quorate/consensus/engine/engine'
import type { LogLine } from '@quorate/server/logging/server-log'
import {
  startEnsemble,
  type StartEnsembleOptions,
  type TestEnsemble,
  type TestMember,
} from '../../src/index.ts'
import { serverMetrics } from '../../../../harness/four-letter-words.ts'

export const limits = { timeout: 60_000 }

const linesByEnsemble = new WeakMap<TestEnsemble, readonly (LogLine & { readonly id: number })[]>()

export async function watchedEnsemble(
  consensus: ConsensusName,
  options: StartEnsembleOptions = {},
): Promise<TestEnsemble> {
  const lines: (LogLine & { readonly id: number })[] = []
  const log = (id: number) => ({ write: (line: LogLine) => void lines.push({ ...line, id }) })
  const ensemble = await startEnsemble(3, { ...options, consensus, log })
  linesByEnsemble.set(ensemble, lines)
  return ensemble
}

export function logged(
  ensemble: TestEnsemble,
  member: TestMember,
  code: string,
): readonly LogLine[] {
  return linesByEnsemble
    .get(ensemble)!
    .filter((line) => line.id === member.id && line.code === code)
}

export async function rolesOf(ensemble: TestEnsemble) {
  const leader = await ensemble.leader()
  await ensemble.settled()
  const [follower, other] = ensemble.members.filter(({ mode }) => mode === 'follower')
  return { leader, follower, other }
}

/** The values of `mntr`, without the prefix `zk_`. */
export async function metricsOf({ port }: TestMember): Promise<Readonly<Record<string, string>>> {
  return Object.fromEntries(await serverMetrics(port))
}
