/** Reads another server's answer to the word `auto`. The API's zod schema is not used, because loading zod would double the time of `quorate status`. */
import * as v from 'valibot'
import { parseJson } from '@quorate/protocol/platform/json'
import type { AutopilotReport } from './autopilot-word.ts'

/** The range of a JavaScript date. */
const timeMsMax = 8.64e15

const number = v.pipe(v.number(), v.finite())

const member = v.object({
  id: number,
  isVoter: v.boolean(),
  zone: v.nullable(v.string()),
  state: v.string(),
  isHealthy: v.nullable(v.boolean()),
  forMs: v.nullable(number),
})

const decision = v.object({
  time: v.pipe(number, v.minValue(-timeMsMax), v.maxValue(timeMsMax)),
  action: v.string(),
  serverId: v.nullable(number),
  reason: v.string(),
})

const report = v.object({
  enabled: v.boolean(),
  isFromLeader: v.boolean(),
  state: v.string(),
  reason: v.string(),
  clusterId: v.nullable(v.string()),
  targetVoters: v.nullable(number),
  failureTolerance: v.nullable(number),
  wantedObservers: v.nullable(number),
  members: v.array(member),
  decisions: v.array(decision),
})

/** @returns undefined unless `text` is a valid answer */
export function parseAutopilot(text: string): AutopilotReport | undefined {
  const parsed = v.safeParse(report, parseJson(text))
  return parsed.success ? parsed.output : undefined
}
