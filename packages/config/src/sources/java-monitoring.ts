/** Finds the monitoring that depends on a JVM, and so ends when Quorate replaces Apache ZooKeeper. */
import { basename } from 'node:path'
import type { ConfigNotice } from '../problems/config-problem.ts'
import { unknownText } from './shell-syntax.ts'

export interface JvmOption {
  readonly text: string
  readonly origin: string
}

const garbageLog = 'the garbage collection log'

/** @returns one notice for each facility */
export function monitoringNotices(
  options: readonly JvmOption[],
  variables: ReadonlyMap<string, string>,
): readonly ConfigNotice[] {
  const originByFacility = new Map(jmxVariablesIn(variables).map((name) => ['JMX', name]))
  for (const { text, origin } of options) {
    const facility = facilityOf(text)
    if (facility !== undefined) originByFacility.set(facility, origin)
  }
  return [...originByFacility].map(([facility, origin]) => ({
    level: facility === garbageLog ? 'info' : 'warn',
    code: 'CONFIG_MONITORING_LOST',
    message: `${origin}: ${facility} is not available, because Quorate has no JVM. Move any monitoring that depends on it to /metrics or mntr, and then remove the setting.`,
  }))
}

/** The variables with which the start scripts of ZooKeeper and Kafka open JMX to other machines. */
function jmxVariablesIn(variables: ReadonlyMap<string, string>): readonly string[] {
  const isEnabled = ['', 'false', unknownText].includes(variables.get('JMXDISABLE') ?? '')
  return [
    ...(isEnabled && variables.get('JMXLOCALONLY') === 'false' ? ['JMXLOCALONLY'] : []),
    ...(isEnabled ? ['JMXPORT'] : []),
    'JMX_PORT',
    'KAFKA_JMX_PORT',
  ].filter((name) => (variables.get(name) ?? '') !== '')
}

function facilityOf(option: string): string | undefined {
  // An agent's own options follow "=", and may include a password.
  const agent = /^-(?:javaagent|agentlib|agentpath):([^=]+)/.exec(option)?.[1]
  if (agent !== undefined) return `the Java agent ${basename(agent).replaceAll(unknownText, '…')}`
  if (option.startsWith('-Dcom.sun.management.snmp.')) return 'the SNMP agent'
  if (/^-Dcom\.sun\.management\.(?!jmxremote=false)/.test(option)) return 'JMX'
  if (option.startsWith('-XX:StartFlightRecording')) return 'Java Flight Recorder'
  return /^-(?:Xlog:?gc|verbose:gc)/.test(option) ? garbageLog : undefined
}
