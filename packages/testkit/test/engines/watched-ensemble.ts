/** An ensemble on real sockets whose log lines and metrics a test can read. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ConsensusName, LogLine } from '@quorate/server'
import { ask } from '../../../server/test/raw-client.ts'
import {
  startEnsemble,
  type StartEnsembleOptions,
  type TestEnsemble,
  type TestMember,
} from '../../src/index.ts'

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
  const lines = (await ask(port, 'mntr')).trimEnd().split('\n')
  return Object.fromEntries(lines.map((line) => line.slice('zk_'.length).split('\t')))
}

export async function until(condition: () => boolean | Promise<boolean>): Promise<void> {
  const overdueAtMs = performance.now() + 30_000
  while (!(await condition())) {
    if (performance.now() > overdueAtMs) throw new Error(`Timed out: ${String(condition)}`)
    await delay(5)
  }
}
