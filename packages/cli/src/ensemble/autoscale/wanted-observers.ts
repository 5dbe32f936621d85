/** Reads the number of observers that the leader has published. It uses the word `auto`, which needs neither a login nor a grant. */
import type { autopilotReport } from '@quorate/server/four-letter-words/autopilot-word'
import { askWord } from '@quorate/server/four-letter-words/probe-member'
import type { LoadedTls } from '../../connection/security-options.ts'
import { tlsConnectOptions } from '../../connection/tls-diagnosis.ts'
import { loopback } from '../port-choice.ts'

export interface Wanted {
  readonly count: number
  readonly reason: string | undefined
}

/** @returns undefined until the leader has published the number, and while no member serves */
export async function readWantedObservers(
  clientPorts: readonly number[],
  tls: LoadedTls | undefined,
): Promise<Wanted | undefined> {
  for (const port of clientPorts) {
    const address = { host: loopback, port }
    const { text = '' } = await askWord(address, 'auto', tls && tlsConnectOptions(address, tls))
    if (!text.endsWith('}\n')) continue
    const { wantedObservers, decisions } = JSON.parse(text) as ReturnType<typeof autopilotReport>
    const reason = decisions.find(({ action }) => action === 'scale')?.reason
    if (wantedObservers !== null) return { count: wantedObservers, reason }
  }
  return undefined
}
